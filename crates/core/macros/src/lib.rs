//! The macros with which a crate fills its `Library`: `#[natives("namespace")]` exports Rust functions to scripts, and
//! `rhai_modules!` embeds scripts.
//!
//! Any file of `agencysh-natives` shows the use of the first, and `agencysh-stdlib` that of the second.

mod modules;
mod option_notation;

use std::path::Path;

use proc_macro::TokenStream;
use quote::{format_ident, quote};
use syn::{
    Attribute, Expr, FnArg, Item, ItemFn, ItemMod, LitStr, Pat, PathSegment, ReturnType, Type, parse_macro_input,
    parse_quote,
};

/// Embeds the Rhai files below a directory, as the `modules` of a `Library`.
///
/// The directory is relative to the crate's `Cargo.toml`. The name of a module is its path within the directory,
/// without the extension. A malformed declaration of options in a doc comment fails the build.
#[proc_macro]
pub fn rhai_modules(directory: TokenStream) -> TokenStream {
    let directory = parse_macro_input!(directory as LitStr);
    let root = std::env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default();

    let code = modules::embed(&Path::new(&root).join(directory.value()));
    match code.and_then(|code| code.parse::<TokenStream>().map_err(|error| error.to_string())) {
        Ok(tokens) => tokens,
        Err(message) => syn::Error::new_spanned(directory, message).into_compile_error().into(),
    }
}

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
/// comment, as `agencysh_runtime::options` describes. With `Result<CallOptions>`, it is called for invalid ones, too.
///
/// The module gets a constant `FUNCTIONS`, which belongs in the `functions` of the static `crate::LIBRARY`.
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

    let mut parts = ModuleParts::default();
    for item in content.into_iter().flat_map(|(_, items)| items) {
        if let Err(error) = parts.add(item, &namespace, &attrs) {
            return error.into_compile_error().into();
        }
    }
    let ModuleParts {
        items,
        exports,
        declarations,
    } = parts;

    quote! {
        #(#attrs)*
        #[doc(hidden)]
        #vis mod #ident {
            #[allow(unused_imports)]
            use super::*;
            #(#items)*

            pub const FUNCTIONS: ::agencysh_runtime::library::NativeFunctions =
                ::agencysh_runtime::library::NativeFunctions {
                    namespace: #namespace,
                    manifest: &exports::RHAI_MANIFEST,
                    options: &[#(#declarations),*],
                };

            #[::rhai::plugin::export_module(manifest)]
            #[allow(clippy::unwrap_used, unused_variables, reason = "generated")]
            pub mod exports {
                #(#exports)*
            }
        }
    }
    .into()
}

/// The contents of the generated module.
#[derive(Default)]
struct ModuleParts {
    /// The items that stay in the module, for callers in Rust.
    items: Vec<Item>,
    /// The items of the inner module, which the engine sees.
    exports: Vec<Item>,
    /// The options of the functions.
    declarations: Vec<Expr>,
}

impl ModuleParts {
    /// Adds an item of the original module to each part that needs it. Fails if its options are declared wrongly.
    fn add(&mut self, item: Item, namespace: &str, module_attributes: &[Attribute]) -> syn::Result<()> {
        match item {
            Item::Fn(function) if is_exported_unchanged(&function) => self.exports.push(Item::Fn(function)),
            Item::Fn(function) => {
                self.exports.push(Item::Fn(engine_wrapper(&function, namespace)));
                if function.sig.inputs.iter().any(is_options) {
                    self.declarations
                        .push(options_signature(&function, namespace, module_attributes)?);
                }
                self.items.push(Item::Fn(ItemFn {
                    vis: parse_quote!(pub),
                    ..function
                }));
            }
            Item::Const(constant) => {
                let name = &constant.ident;
                let expr = parse_quote!(super::#name);
                self.exports.push(Item::Const(syn::ItemConst {
                    expr,
                    ..constant.clone()
                }));
                self.items.push(Item::Const(constant));
            }
            item @ Item::Type(_) => {
                self.exports.push(item.clone());
                self.items.push(item);
            }
            item => self.items.push(item),
        }
        Ok(())
    }
}

fn is_exported_unchanged(function: &ItemFn) -> bool {
    function
        .attrs
        .iter()
        .any(|attribute| attribute.path().is_ident("rhai_fn"))
}

/// Returns the options of a function, from its doc comment or the module's.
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
    /// Maps each parameter of a function to the wrapper's parameter, if scripts pass it, and to the forwarded argument.
    ///
    /// The arguments may use `call_context` and `run`, which the code generated by `engine_wrapper` binds.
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
                // Scripts pass a map, which is optional if the documented signature says so.
                ty if is_options_type(ty) => {
                    let is_optional = comment_of(&function.attrs).contains("options?: ");
                    let (given, options) = if is_named(ty, "Result") {
                        (quote!(Dynamic), quote!(of_any(#name, DECLARED.clone())))
                    } else {
                        (quote!(Map), quote!(new(#name, DECLARED.clone())?))
                    };
                    let given = if is_optional { quote!(Option<#given>) } else { given };
                    exported.parameters.push(parse_quote!(#name: #given));
                    parse_quote!({
                        static DECLARED: ::std::sync::LazyLock<::agencysh_runtime::options::Declarations> =
                            ::std::sync::LazyLock::new(|| crate::LIBRARY.options(#full_name));
                        ::agencysh_runtime::CallOptions::#options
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

/// What a function returns, which decides how its wrapper treats errors.
enum ReturnKind<'a> {
    /// A value that is passed on as it is.
    Plain,
    /// A result with an engine error, which only needs the position of the call.
    EngineResult,
    /// A result with a native error, which `agencysh_runtime::call` converts. Holds the `<T>` of `Result<T>`.
    NativeResult(&'a syn::PathArguments),
}

impl<'a> ReturnKind<'a> {
    fn of(output: &'a ReturnType, namespace: &str) -> Self {
        let ReturnType::Type(_, returned) = output else {
            return Self::Plain;
        };
        let Some(segment) = last_segment(returned) else {
            return Self::Plain;
        };
        match segment.ident.to_string().as_str() {
            "EngineResult" => Self::EngineResult,
            // In the `js` crate, `Result` is an alias for an engine result.
            "Result" if namespace == "js" => Self::EngineResult,
            "Result" | "NativeResult" => Self::NativeResult(&segment.arguments),
            _ => Self::Plain,
        }
    }
}

/// Returns the function that the engine calls in place of `function`.
fn engine_wrapper(function: &ItemFn, namespace: &str) -> ItemFn {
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
    // `global` makes a method callable without its namespace, and `pure` allows it on a constant.
    if is_method {
        flags.extend([quote!(global), quote!(pure)]);
    }

    let declared_output = &function.sig.output;
    let return_kind = ReturnKind::of(declared_output, namespace);
    let mut context = None;
    if !matches!(return_kind, ReturnKind::Plain) {
        flags.push(quote!(return_raw));
        context = Some(quote!(call_context: ::rhai::NativeCallContext,));
    }

    let output = match return_kind {
        ReturnKind::Plain | ReturnKind::EngineResult => quote!(#declared_output),
        ReturnKind::NativeResult(value) => quote!(-> ::agencysh_runtime::EngineResult #value),
    };
    let call = quote!(super::#name(#(#arguments),*));
    let body = match return_kind {
        ReturnKind::Plain => call,
        ReturnKind::EngineResult => {
            quote!(#call.map_err(|error| ::agencysh_runtime::error::at_call(error, &call_context)))
        }
        ReturnKind::NativeResult(_) => quote!(::agencysh_runtime::call(&call_context, #full_name, |run| #call)),
    };

    let mut export: ItemFn = parse_quote!(pub fn #exported_name(#context #(#parameters),*) #output { #body });
    export.attrs.clone_from(&function.attrs);
    export.attrs.push(parse_quote!(#[rhai_fn(#(#flags),*)]));
    export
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
    matches!(parameter, FnArg::Typed(parameter) if is_options_type(&parameter.ty))
}

fn is_options_type(ty: &Type) -> bool {
    is_named(ty, "CallOptions") || *ty == parse_quote!(Result<CallOptions>)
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
