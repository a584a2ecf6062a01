//! The attributes `#[options(…)]` and `#[required_options(…)]` of a built-in function.

use quote::quote;
use syn::punctuated::Punctuated;
use syn::{Attribute, Error, Expr, FnArg, ItemFn, Token, Type, parse_quote};

use crate::is_named;

/// The option map of a function.
pub(crate) struct Options {
    /// Type of the parameter in scripts.
    pub(crate) map_type: Type,
    /// A constant expression of the type `DeclaredOptions`.
    pub(crate) declaration: Expr,
}

impl Options {
    /// Removes the attribute from `function`; `None` if it has no options.
    pub(crate) fn take(function: &mut ItemFn, namespace: &str) -> syn::Result<Option<Self>> {
        let attribute = function
            .attrs
            .extract_if(.., |attribute| {
                attribute.path().is_ident("options") || is_required(attribute)
            })
            .next();

        let name = &function.sig.ident;
        let (attribute, argument) = match (attribute, options_position(function)) {
            (None, None) => return Ok(None),
            (Some(attribute), Some(argument)) => (attribute, argument),
            _ => {
                let message = "`#[options(…)]` and a parameter `CallOptions` need each other";
                return Err(Error::new_spanned(name, message));
            }
        };

        let entries = attribute.parse_args_with(Punctuated::<Expr, Token![,]>::parse_terminated)?;
        let key_lists = entries.iter().map(|entry| match entry {
            Expr::Lit(key) => quote!(&[#key]),
            list => quote!(#list),
        });
        let full_name = format!("{namespace}::{name}");
        let declaration = parse_quote!(::agencysh_runtime::DeclaredOptions {
            function: #full_name,
            argument: #argument,
            key_lists: &[#(#key_lists),*],
        });

        let map_type = if is_required(&attribute) {
            parse_quote!(Map)
        } else {
            parse_quote!(Option<Map>)
        };
        Ok(Some(Self { map_type, declaration }))
    }
}

fn is_required(attribute: &Attribute) -> bool {
    attribute.path().is_ident("required_options")
}

/// Position of the `CallOptions` parameter among the arguments that a script writes between the parentheses.
fn options_position(function: &ItemFn) -> Option<usize> {
    let types = function.sig.inputs.iter().filter_map(|parameter| match parameter {
        FnArg::Typed(parameter) => Some(&*parameter.ty),
        FnArg::Receiver(_) => None,
    });
    types
        .filter(|ty| !is_context_or_receiver(ty))
        .position(|ty| is_named(ty, "CallOptions"))
}

fn is_context_or_receiver(ty: &Type) -> bool {
    let Type::Reference(reference) = ty else { return false };
    reference.mutability.is_some() || is_named(&reference.elem, "Call") || is_named(&reference.elem, "Run")
}
