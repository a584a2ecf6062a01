//! `#[natives("namespace")]`: exports the functions of a module to scripts.
//!
//! Any file of `agencysh-natives` shows its use.

mod option_notation;

use proc_macro::TokenStream;
use quote::{format_ident, quote};
use syn::{
    Attribute, Expr, FnArg, Item, ItemFn, ItemMod, LitStr, Pat, PathSegment, ReturnType, Type, parse_macro_input,
    parse_quote,
};

/// Exports the functions and constants of a module to scripts, in a namespace.
///
/// ```text
/// #[natives("crypto")]
/// mod natives {
///     /// Returns …
///     fn hex_encode(run: &Run, value: Dynamic) -> Result<String> { … }
/// }
/// ```
///
/// The first parameters can be `ctx: &Call` and `run: &Run`; scripts pass the others. If the first script parameter is
/// `&mut`, the function is a method. A function returns a `Result` with a `NativeError`, an `EngineResult` for engine
/// errors, or a plain value. An `Option<&str>` is an optional string. Functions with `#[rhai_fn]` are exported
/// unchanged.
///
/// A function with an option map has a parameter of the type `CallOptions`, and declares the options in its doc
/// comment, as `agencysh_runtime::options` describes. The module's `OPTIONS` has them as a table.
///
/// The functions can also be called from Rust. The engine calls wrappers in the inner module `exports`, which add the
/// function name and position to errors.
#[proc_macro_attribute]
pub fn natives(namespace: TokenStream, module: TokenStream) -> TokenStream {
    let namespace = parse_macro_input!(namespace as LitStr).value();
    let ItemMod {
        attrs,
        vis,
        ident,
        content,
        ..
    } = parse_macro_input!(module as ItemMod);

    let mut items = Vec::new();
    let mut exports = Vec::new();
    let mut declarations = Vec::new();
    for item in content.into_iter().flat_map(|(_, items)| items) {
        match item {
            Item::Fn(function) => {
                let Some(export) = exported(&function, &namespace) else {
                    exports.push(Item::Fn(function));
                    continue;
                };

                if function.sig.inputs.iter().any(is_options) {
                    match options_signature(&function, &namespace, &attrs) {
                        Ok(signature) => declarations.push(signature),
                        Err(error) => return error.into_compile_error().into(),
                    }
                }
                exports.push(Item::Fn(export));
                items.push(Item::Fn(ItemFn {
                    vis: parse_quote!(pub),
                    ..function
                }));
            }
            Item::Const(constant) => {
                let name = &constant.ident;
                let expr = parse_quote!(super::#name);
                exports.push(Item::Const(syn::ItemConst {
                    expr,
                    ..constant.clone()
                }));
                items.push(Item::Const(constant));
            }
            item @ Item::Type(_) => {
                exports.push(item.clone());
                items.push(item);
            }
            item => items.push(item),
        }
    }

    quote! {
        #(#attrs)*
        #[doc(hidden)]
        #vis mod #ident {
            #[allow(unused_imports)]
            use super::*;
            #(#items)*

            pub const OPTIONS: &[::agencysh_runtime::options::Signature] = &[#(#declarations),*];

            #[::rhai::plugin::export_module(manifest)]
            #[allow(clippy::unwrap_used, unused_variables, reason = "generated")]
            pub mod exports {
                #(#exports)*
            }
            pub use exports::RHAI_MANIFEST;
        }
    }
    .into()
}

/// Returns the entry of `OPTIONS` for a function, from its doc comment or the module's.
fn options_signature(function: &ItemFn, namespace: &str, module_attributes: &[Attribute]) -> syn::Result<Expr> {
    let name = format!("{namespace}::{}", function.sig.ident);
    let code = option_notation::signature(&name, &comment_of(&function.attrs), &comment_of(module_attributes))
        .map_err(|message| syn::Error::new_spanned(&function.sig.ident, message))?;
    syn::parse_str(&code)
}

/// The parameters of an exported function.
#[derive(Default)]
struct ExportedParameters {
    /// The parameters that scripts pass.
    parameters: Vec<FnArg>,
    /// The arguments with which the original function is called.
    arguments: Vec<Expr>,
    is_method: bool,
}

impl ExportedParameters {
    fn of(function: &ItemFn, full_name: &str) -> Self {
        let mut exported = Self::default();
        for (index, parameter) in function.sig.inputs.iter().enumerate() {
            let FnArg::Typed(parameter) = parameter else { continue };
            let name = match &*parameter.pat {
                Pat::Ident(pattern) => pattern.ident.clone(),
                _ => format_ident!("argument{index}"),
            };

            let argument = match &*parameter.ty {
                Type::Reference(reference) if is_named(&reference.elem, "Call") => parse_quote!(&call_context),
                Type::Reference(reference) if is_named(&reference.elem, "Run") => parse_quote!(run),
                ty if is_named(ty, "CallOptions") => {
                    let is_optional = comment_of(&function.attrs).contains("options?: ");
                    let map_type = if is_optional { quote!(Option<Map>) } else { quote!(Map) };
                    exported.parameters.push(parse_quote!(#name: #map_type));
                    parse_quote!({
                        static DECLARED: ::std::sync::LazyLock<::agencysh_runtime::options::Declarations> =
                            ::std::sync::LazyLock::new(|| crate::declared_options(#full_name));
                        ::agencysh_runtime::CallOptions::new(#name, DECLARED.clone())?
                    })
                }
                ty if *ty == parse_quote!(Option<&str>) => {
                    exported
                        .parameters
                        .push(parse_quote!(#name: Option<::rhai::ImmutableString>));
                    parse_quote!(#name.as_deref())
                }
                ty => {
                    let is_mutable = matches!(ty, Type::Reference(reference) if reference.mutability.is_some());
                    exported.is_method |= exported.parameters.is_empty() && is_mutable;
                    exported.parameters.push(parse_quote!(#name: #ty));
                    parse_quote!(#name)
                }
            };
            exported.arguments.push(argument);
        }
        exported
    }
}

/// Returns the function that the engine calls; `None` for one that is exported unchanged.
fn exported(function: &ItemFn, namespace: &str) -> Option<ItemFn> {
    if function
        .attrs
        .iter()
        .any(|attribute| attribute.path().is_ident("rhai_fn"))
    {
        return None;
    }

    let name = &function.sig.ident;
    let full_name = format!("{namespace}::{name}");
    let ExportedParameters {
        parameters,
        arguments,
        is_method,
    } = ExportedParameters::of(function, &full_name);

    // Add a prefix, because some functions have the same name as a variable in the generated code.
    let exported_name = format_ident!("exported_{name}");
    let script_name = name.to_string();
    let mut flags = vec![quote!(name = #script_name)];
    if is_method {
        flags.extend([quote!(global), quote!(pure)]);
    }

    let declared_output = &function.sig.output;
    let returned = match declared_output {
        ReturnType::Type(_, returned) => last_segment(returned),
        ReturnType::Default => None,
    };
    let returned_type = returned.map(|returned| returned.ident.to_string()).unwrap_or_default();

    let mut output = quote!(#declared_output);
    let mut body = quote!(super::#name(#(#arguments),*));
    let mut context = None;
    if matches!(&*returned_type, "NativeResult" | "EngineResult" | "Result") {
        flags.push(quote!(return_raw));
        context = Some(quote!(call_context: ::rhai::NativeCallContext,));
    }

    // Engine errors only get a position added. In the `js` crate, `Result` is an alias for an engine result.
    let returns_native_error = match returned_type.as_str() {
        "NativeResult" => true,
        "Result" => namespace != "js",
        _ => false,
    };
    if returns_native_error {
        let value = returned.map(|returned| &returned.arguments);
        output = quote!(-> ::agencysh_runtime::EngineResult #value);
        body = quote!(::agencysh_runtime::call(&call_context, #full_name, |run| #body));
    } else if context.is_some() {
        body = quote!(#body.map_err(|error| ::agencysh_runtime::error::at_call(error, &call_context)));
    }

    let mut export: ItemFn = parse_quote!(pub fn #exported_name(#context #(#parameters),*) #output { #body });
    export.attrs.clone_from(&function.attrs);
    export.attrs.push(parse_quote!(#[rhai_fn(#(#flags),*)]));
    Some(export)
}

/// Returns a doc comment up to its example, without the markers of its lines.
fn comment_of(attributes: &[Attribute]) -> String {
    let lines = attributes
        .iter()
        .filter_map(|attribute| match &attribute.meta.require_name_value().ok()?.value {
            Expr::Lit(literal) if let syn::Lit::Str(line) = &literal.lit => Some(line.value() + "\n"),
            _ => None,
        });
    lines.take_while(|line| !line.contains("```")).collect()
}

fn is_options(parameter: &FnArg) -> bool {
    matches!(parameter, FnArg::Typed(parameter) if is_named(&parameter.ty, "CallOptions"))
}

fn is_named(ty: &Type, name: &str) -> bool {
    last_segment(ty).is_some_and(|segment| segment.ident == name)
}

fn last_segment(ty: &Type) -> Option<&PathSegment> {
    match ty {
        Type::Path(path) => path.path.segments.last(),
        _ => None,
    }
}
