//! Classes: `class`, `new`, `super`, `instanceof`.

use std::sync::{Arc, Mutex, OnceLock};

use agencysh_macros::natives;
use agencysh_os::lock;
use rhai::{Dynamic, ImmutableString};

use crate::builtins::{buffer, date};
use crate::collections::entries;
use crate::functions::function::{Function, call, get_property};
use crate::functions::function_object::{holder, is_constructor};
use crate::loader::translation::FunctionOrigin;
use crate::objects::constructors::{array_of_length, new_regex};
use crate::objects::methods::call_built_in;
use crate::objects::object::{Accessor, JsObject, ObjectContent, ObjectKind, Properties, define, prototypes_of};
use crate::objects::private_members::{self, PrivateMethod, add_member};
use crate::objects::{inheritance, members};
use crate::recursion::Level;
use crate::values::coercion::{to_string, to_string_or, type_of};
use crate::values::convert::{elements_of, is_function, to_js, to_object};
use crate::values::deep;
use crate::values::null::{is_nil, is_null};
use crate::{Call, Optional, Rest, Result, arg, error};

/// A class that the script defines.
pub(crate) struct Class {
    pub(crate) name: ImmutableString,
    /// Set for a class whose JavaScript definition `js::function` has recorded.
    pub(crate) origin: OnceLock<Arc<FunctionOrigin>>,
    pub(crate) constructor: Option<Dynamic>,
    /// True for a function that is used as a class: it can also be called without `new`.
    is_callable: bool,
    /// True if it only holds the properties of a function pointer.
    pub(crate) is_holder: bool,
    /// A class, the name of a built-in one, or `()`.
    parent: Dynamic,
    /// The instance fields. Each new object gets a copy of the value, or the result of an [`Initializer`].
    fields: Properties,
    prototype: Mutex<JsObject>,
}

/// A function that returns the value of a property for each new object.
#[derive(Clone)]
struct Initializer(Dynamic);

impl Class {
    /// The class whose constructor is a plain function.
    fn of_function(name: ImmutableString, function: &Dynamic) -> Self {
        let prototype = JsObject::new(ObjectKind::Plain);
        prototype.insert_hidden("constructor", function.flatten_clone());
        Self {
            name,
            origin: OnceLock::new(),
            constructor: Some(function.flatten_clone()),
            is_callable: true,
            is_holder: false,
            parent: Dynamic::UNIT,
            fields: Properties::default(),
            prototype: Mutex::new(prototype),
        }
    }

    /// The values that it keeps alive.
    pub(crate) fn parts(&self) -> Vec<Dynamic> {
        let mut parts = vec![self.parent.clone(), lock(&self.prototype).clone().into()];
        parts.extend(self.constructor.clone());
        for (_, field) in self.fields.iter() {
            let initializer = field
                .read_lock::<Initializer>()
                .map(|initializer| initializer.0.clone());
            parts.push(initializer.unwrap_or_else(|| field.clone()));
        }
        parts
    }

    /// Creates the object that holds the properties of a function pointer.
    pub(crate) fn object_of_pointer(name: ImmutableString, pointer: &Dynamic) -> JsObject {
        let class = Arc::new(Self {
            is_holder: true,
            ..Self::of_function(name, pointer)
        });
        JsObject::new(ObjectKind::Function(Arc::new(Function::Class(class))))
    }

    /// The function to call without `new`.
    pub(crate) fn function(&self) -> Option<&Dynamic> {
        if !self.is_callable {
            return None;
        }
        self.constructor.as_ref()
    }

    pub(crate) fn prototype(&self) -> JsObject {
        lock(&self.prototype).clone()
    }

    pub(crate) fn set_prototype(&self, prototype: JsObject) {
        *lock(&self.prototype) = prototype;
    }

    /// The class as a function with static properties.
    fn into_value(self, statics: Properties, parent: Option<JsObject>) -> Dynamic {
        let prototype = self.prototype();
        let kind = ObjectKind::Function(Arc::new(Function::Class(Arc::new(self))));
        let class = JsObject::with_content(ObjectContent {
            kind,
            prototype: parent,
            ..ObjectContent::default()
        });
        for (key, value) in statics.into_entries() {
            // Methods and accessors are not enumerable.
            if is_function(&value) || value.is::<Accessor>() {
                class.with(|content| content.hidden.insert(key.clone()));
            }
            add_member(&class, key, value);
        }
        prototype.with(|content| content.class = Some(class.clone()));
        prototype.insert_hidden("constructor", class.clone().into());
        class.into()
    }

    /// This class, its parent, and so on, as far as the script has defined them.
    fn ancestors(self: &Arc<Self>) -> impl Iterator<Item = Arc<Self>> + use<> {
        std::iter::successors(Some(Arc::clone(self)), |class| class_of(&class.parent))
    }

    /// The built-in class that this class ultimately extends, such as `Error`.
    fn built_in_parent(self: &Arc<Self>) -> Option<ImmutableString> {
        self.ancestors().last()?.parent.clone().into_immutable_string().ok()
    }
}

/// Returns the script's class that a value refers to. A variadic function gets an unnamed class on first use.
pub(crate) fn class_of(value: &Dynamic) -> Option<Arc<Class>> {
    match JsObject::of(value)?.function()?.as_ref() {
        Function::Class(class) => Some(Arc::clone(class)),
        Function::Variadic { class, .. } => Some(Arc::clone(
            class.get_or_init(|| Arc::new(Class::of_function("".into(), value))),
        )),
        _ => None,
    }
}

/// Returns the function that `new` runs for a class. Returns other values unchanged.
pub(crate) fn constructor_of(value: Dynamic) -> Dynamic {
    let constructor = class_of(&value).and_then(|class| class.ancestors().find_map(|class| class.constructor.clone()));
    constructor.unwrap_or(value)
}

/// Replaces the object of a built-in class with its name, and a function pointer with its object.
fn resolve_class(ctx: &Call, class: &Dynamic) -> Dynamic {
    match JsObject::of(class).and_then(|object| object.function()).as_deref() {
        Some(Function::BuiltInClass(name)) => (*name).into(),
        _ => holder(ctx, class),
    }
}

/// The members of a class, grouped by where they are stored.
#[derive(Default)]
struct ClassBody {
    constructor: Option<Dynamic>,
    /// The public methods and accessors, which go to the prototype.
    methods: Properties,
    /// The members of the class itself.
    statics: Properties,
    /// The fields, which each instance gets.
    fields: Properties,
    /// The private methods and accessors. Each instance gets these too, because private members are not inherited.
    private_methods: Vec<(ImmutableString, Dynamic)>,
}

impl ClassBody {
    /// Reads the `body` of `js::class`. A value that is not an object has no members.
    fn read(given: Dynamic) -> Self {
        let object = JsObject::of(&to_js(given));
        let properties = object.map(|object| object.content().properties).unwrap_or_default();

        let mut body = Self::default();
        for (key, value) in properties.into_entries() {
            let is_private = private_members::name_of(&key).is_some();
            if key == "constructor" {
                body.constructor = Some(value);
            } else if let Some(name) = key.strip_prefix("static ") {
                define(&mut body.statics, name.into(), value);
            } else if let Some(name) = key.strip_prefix("field ") {
                body.fields.insert(name.into(), Dynamic::from(Initializer(value)));
            } else if is_private && is_function(&value) {
                body.private_methods.push((key, Dynamic::from(PrivateMethod(value))));
            } else if is_private && value.is::<Accessor>() {
                body.private_methods.push((key, value));
            } else if is_function(&value) || value.is::<Accessor>() {
                body.methods.insert(key, value);
            } else {
                body.fields.insert(key, value);
            }
        }
        body
    }
}

/// `class name extends parent { body }`. For a base class, `parent` is `()`.
fn define_class(ctx: &Call, name: &Dynamic, parent: &Dynamic, body: Dynamic) -> Result {
    let parent = resolve_class(ctx, parent);
    let parent_prototype = class_of(&parent).map(|class| class.prototype());
    if parent_prototype.is_none() && !parent.is_unit() && !parent.is_string() {
        if is_null(&parent) || is_function(&parent) {
            let message = "a class that extends null, a bound function or a built-in function has no translation";
            return Err(error::unsupported(ctx, message));
        }
        return Err(error::type_error(ctx, "a class can only extend a class"));
    }

    let ClassBody {
        constructor,
        methods,
        statics,
        fields,
        private_methods,
    } = ClassBody::read(body);

    // Static properties are inherited, too.
    let parent_object = JsObject::of(&parent);
    // Methods are not enumerable.
    let hidden = methods.iter().map(|(name, _)| name.clone()).collect();
    let prototype = ObjectContent {
        properties: methods,
        prototype: parent_prototype,
        hidden,
        ..ObjectContent::default()
    };

    let class = Class {
        name: to_string(ctx, name)?,
        origin: OnceLock::new(),
        constructor,
        is_callable: false,
        is_holder: false,
        parent,
        // Each object gets the private methods, before the fields that may call them.
        fields: private_methods.into_iter().chain(fields.into_entries()).collect(),
        prototype: Mutex::new(JsObject::with_content(prototype)),
    };
    Ok(class.into_value(statics, parent_object))
}

/// `new class(...args)`; built-in classes are given by name.
fn construct(ctx: &Call, class: &Dynamic, args: Vec<Dynamic>) -> Result {
    let args: Vec<Dynamic> = args.into_iter().map(to_js).collect();
    let instance = JsObject::new(ObjectKind::Plain);
    let class = &resolve_class(ctx, class);

    let is_constructor = is_constructor(ctx, class)?;
    match class_of(class) {
        Some(class) if is_constructor => construct_script_class(ctx, &class, instance, args),
        _ if class.is_string() => construct_built_in(ctx, &to_string(ctx, class)?, instance, args),
        _ => construct_other(ctx, class, args),
    }
}

/// `new name(...args)` for a built-in class. `instance` is the new, empty object.
fn construct_built_in(ctx: &Call, name: &str, instance: JsObject, args: Vec<Dynamic>) -> Result {
    if name == "Object" && !is_nil(arg(&args, 0)) {
        return inheritance::wrap(ctx, arg(&args, 0).clone());
    }
    if name == "Function" {
        return crate::loader::globals::new_function(ctx, &args);
    }

    initialize_built_in(ctx, name, &instance, args)?;
    Ok(instance.into())
}

/// `new class(...args)` for a class or function that the script defines. `instance` is the new, empty object.
fn construct_script_class(ctx: &Call, class: &Arc<Class>, instance: JsObject, args: Vec<Dynamic>) -> Result {
    instance.with(|content| content.prototype = Some(class.prototype()));
    if let Some(parent) = class.built_in_parent() {
        // A subclass of `Error` yields an error object even if its constructor does not call `super`.
        initialize_built_in(ctx, &parent, &instance, Vec::new())?;
    }

    let result = run_constructor(ctx, class, &instance.clone().into(), args)?;
    // A constructor that returns an object replaces the new one.
    Ok(if JsObject::of(&result).is_some() || result.is_fnptr() {
        result
    } else {
        instance.into()
    })
}

/// `new function(...args)` for what is neither a class nor a plain function.
fn construct_other(ctx: &Call, function: &Dynamic, args: Vec<Dynamic>) -> Result {
    let _level = Level::enter(ctx)?;
    match JsObject::of(function).and_then(|object| object.function()).as_deref() {
        Some(Function::Bound {
            function, arguments, ..
        }) => construct(ctx, function, [arguments.clone(), args].concat()),
        Some(Function::Native(native)) if matches!(native.name(), "number" | "text" | "truthy") => {
            Err(error::unsupported(
                ctx,
                "new Boolean, new Number and new String have no translation: leave out new",
            ))
        }
        _ => Err(error::type_error(
            ctx,
            "only classes and plain functions can be constructed",
        )),
    }
}

/// Gives a new object the fields that one class declares.
fn initialize_fields(ctx: &Call, class: &Class, this: &Dynamic) -> Result<()> {
    let Some(instance) = JsObject::of(this) else {
        return Ok(());
    };
    for (name, value) in class.fields.iter() {
        let value = match value.read_lock::<Initializer>() {
            Some(field) => call(ctx, &field.0, Some(this), Vec::new())?,
            None => deep::clone_deep(value),
        };
        add_member(&instance, name.clone(), value);
    }
    Ok(())
}

/// Runs the constructor of a class, or the nearest inherited one.
///
/// The fields of a subclass are added when the constructor of its parent has returned, so they can use its results.
fn run_constructor(ctx: &Call, class: &Arc<Class>, this: &Dynamic, args: Vec<Dynamic>) -> Result {
    let mut result = Dynamic::UNIT;
    let nearest = class
        .ancestors()
        .find_map(|class| Some((class.constructor.clone()?, class)));
    if let Some((constructor, owner)) = nearest {
        // A base class has its fields before its constructor runs. A subclass gets them in `js::call_super`.
        if owner.parent.is_unit() {
            initialize_fields(ctx, &owner, this)?;
        }
        result = call(ctx, &constructor, Some(this), args)?;
    } else if let (Some(name), Some(instance)) = (class.built_in_parent(), JsObject::of(this)) {
        initialize_built_in(ctx, &name, &instance, args)?;
    }

    // The subclasses without a constructor never call `super`, so their fields are added here, parents first.
    let inheriting: Vec<_> = class
        .ancestors()
        .take_while(|class| class.constructor.is_none())
        .collect();
    for class in inheriting.iter().rev() {
        initialize_fields(ctx, class, this)?;
    }
    Ok(result)
}

/// `super(...args)`: runs the constructor of `parent`, and then adds the fields of the class that makes the call.
///
/// `class` is the definition of `parent`, or `None` if that is a built-in class.
fn call_super_constructor(
    ctx: &Call,
    parent: &Dynamic,
    class: Option<Arc<Class>>,
    this: &Dynamic,
    args: Vec<Dynamic>,
) -> Result<()> {
    let subclass = subclass_of(this, class.as_ref());
    match (class, JsObject::of(this)) {
        (Some(class), _) => drop(run_constructor(ctx, &class, this, args)?),
        (None, Some(instance)) => {
            initialize_built_in(ctx, &to_string(ctx, parent)?, &instance, args)?;
        }
        (None, None) => {}
    }
    if let Some(subclass) = subclass {
        initialize_fields(ctx, &subclass, this)?;
    }
    Ok(())
}

/// The class of an object that directly extends `parent`, where `None` represents a built-in class.
///
/// A call of `super(…)` names only the parent. This finds the class that makes the call, whose fields come next.
fn subclass_of(this: &Dynamic, parent: Option<&Arc<Class>>) -> Option<Arc<Class>> {
    let own = prototypes_of(this).find_map(|prototype| prototype.with(|content| content.class.clone()))?;
    let own = class_of(&own.into())?;
    own.ancestors()
        .take_while(|class| parent.is_none_or(|parent| !Arc::ptr_eq(class, parent)))
        .last()
}

/// Runs the constructor of a built-in class.
fn initialize_built_in(ctx: &Call, name: &str, this: &JsObject, args: Vec<Dynamic>) -> Result<()> {
    let first = args.first().cloned().unwrap_or_default();
    let kind = match name {
        "Array" if args.len() == 1 && type_of(&first) == "number" => ObjectKind::Array(array_of_length(ctx, &first)?),
        "Array" => ObjectKind::Array(args.clone()),
        "Buffer" => ObjectKind::Buffer(buffer::construct(ctx, &first, arg(&args, 1))?),
        "RegExp" => ObjectKind::RegExp(new_regex(ctx, &first, arg(&args, 1))?),
        "Function" => {
            return Err(error::unsupported(
                ctx,
                "a class that extends Function has no translation",
            ));
        }
        "Set" => entries::create(ctx, ObjectKind::Set, &first)?.content().kind,
        "Map" => entries::create(ctx, ObjectKind::Map, &first)?.content().kind,
        "Date" => ObjectKind::Date(date::construct(ctx, &args)?),
        "Object" => ObjectKind::Plain,
        _ if name.ends_with("Error") => ObjectKind::Error,
        _ => return Err(error::type_error(ctx, &format!("{name} cannot be used as a class"))),
    };

    let is_error = matches!(kind, ObjectKind::Error);
    this.with(|content| content.kind = kind);
    if name == "ArangoError" {
        error::initialize_arango_error(ctx, this, &first)?;
    } else if is_error {
        error::initialize(ctx, this, name, &to_string_or(ctx, &first, "")?);
        if let Some(options) = to_object(arg(&args, 1)).filter(|options| options.property("cause").is_some()) {
            this.insert_hidden("cause", get_property(ctx, &options, "cause")?);
        }
    }

    Ok(())
}

/// Calls a built-in class without `new`.
pub(crate) fn call_built_in_class(ctx: &Call, name: &str, args: Vec<Dynamic>) -> Result {
    match name {
        "Date" => Ok(date::to_string(date::construct(ctx, &[])?).into()),
        "Map" | "Set" => Err(error::type_error(
            ctx,
            &format!("class {name} cannot be called without new"),
        )),
        _ => construct(ctx, &name.into(), args),
    }
}

/// The name of the built-in class of any value.
pub(crate) fn class_name(value: &Dynamic) -> &'static str {
    if let Some(object) = to_object(value) {
        return object.class_name();
    }
    match type_of(value) {
        "string" => "String",
        "number" => "Number",
        "boolean" => "Boolean",
        "function" => "Function",
        "undefined" => "Undefined",
        _ if is_null(value) => "Null",
        _ => "Object",
    }
}

/// `Object.prototype.toString.call(value)`
pub(crate) fn class_text(value: &Dynamic) -> ImmutableString {
    format!("[object {}]", class_name(value)).into()
}

/// Returns whether a value belongs to a built-in class by its own kind, as an array does to `Array` and `Object`.
fn is_built_in_instance(value: &Dynamic, class: &str) -> bool {
    if is_function(value) {
        return matches!(class, "Function" | "Object");
    }
    let Some(object) = to_object(value) else { return false };
    if inheritance::is_bare(&object) {
        return false;
    }
    class == "Object" || class == object.class_name() || error::name_of(&object).is_some_and(|name| name == class)
}

/// The built-in class that a prototype belongs to, or that its class extends.
fn built_in_base(prototype: &JsObject) -> Option<ImmutableString> {
    let constructor = JsObject::of(&prototype.own_property("constructor")?)?;
    match class_of(&constructor.clone().into()) {
        Some(class) => class.built_in_parent(),
        None => constructor.own_property("name")?.into_immutable_string().ok(),
    }
}

/// Returns whether a value has a prototype that makes it an instance of a built-in class.
fn inherits_from(value: &Dynamic, class: &str) -> bool {
    prototypes_of(value).any(|ancestor| {
        // Every built-in error class, such as `TypeError`, extends `Error`.
        let has_base = match built_in_base(&ancestor) {
            Some(base) if class == "Error" => base.ends_with("Error"),
            Some(base) => base == class,
            None => false,
        };
        has_base || is_built_in_instance(&ancestor.into(), class)
    })
}

/// `value instanceof class`
pub(crate) fn is_instance(ctx: &Call, value: &Dynamic, class: &Dynamic) -> Result<bool> {
    let class = &resolve_class(ctx, class);
    if class.is_string() {
        let name = to_string(ctx, class)?;
        return Ok(is_built_in_instance(value, &name) || inherits_from(value, &name));
    }

    let Some(class) = class_of(class) else {
        return is_instance_of_function(ctx, value, class);
    };

    let prototype = class.prototype();
    Ok(prototypes_of(value).any(|ancestor| ancestor == prototype))
}

/// `value instanceof class` where `class` is not a class. Only bound and built-in functions are accepted.
fn is_instance_of_function(ctx: &Call, value: &Dynamic, class: &Dynamic) -> Result<bool> {
    if let Some(Function::Bound { function, .. }) = JsObject::of(class).and_then(|class| class.function()).as_deref() {
        let _level = Level::enter(ctx)?;
        return is_instance(ctx, value, function);
    }
    if is_function(class) {
        let name = members::of_any(ctx, class.clone(), &"name".into())?;
        return Ok(inherits_from(value, &to_string(ctx, &name)?));
    }
    Err(error::type_error(
        ctx,
        "the right-hand side of instanceof must be a class",
    ))
}

#[natives("js")]
pub mod natives {
    /// Creates a class.
    ///
    /// `js::class(name: string, parent?: any, body: map | Object) -> function`
    ///
    /// `body` has the `constructor`, methods, accessors (`"get name"`), `"static name"`, and fields. Each object gets
    /// its own copy of the fields; a function with the key `"field name"` computes that field for each object. `parent`
    /// is a class or the name of a built-in class, such as "Error".
    /// arangosh equivalent: `class Name extends Parent { … }`.
    ///
    /// ```rhai
    /// let Server = js::class("Server", #{ constructor: |port| { this.port = port; }, url: || `tcp://:${this.port}` });
    /// assert::equal(js::construct(Server, 8529).url(), "tcp://:8529");
    /// ```
    fn class(ctx: &Call, name: Dynamic, parent: Dynamic, body: Optional) -> Result {
        match body {
            Some(body) => define_class(ctx, &name, &parent, body),
            // With only two arguments, the second one is the body.
            None => define_class(ctx, &name, &Dynamic::UNIT, parent),
        }
    }

    /// Creates a class from a function; the class can also be called without `js::construct`.
    ///
    /// `js::constructor(name: string, function: function) -> function`
    ///
    /// The function sets the properties of `this`; methods are added to `prototype`.
    /// arangosh equivalent: `function Name(…) { this.x = 1; }`, used with `new`.
    ///
    /// ```rhai
    /// let Server = js::constructor("Server", |port| { this.port = port; });
    /// Server.prototype.url = || `tcp://:${this.port}`;
    /// assert::equal(js::construct(Server, 8529).url(), "tcp://:8529");
    /// ```
    fn constructor(ctx: &Call, name: Dynamic, function: Dynamic) -> Result {
        let class = Class::of_function(to_string(ctx, &name)?, &function);
        Ok(class.into_value(Properties::default(), None))
    }

    /// Creates an object that inherits the properties of another one.
    ///
    /// `js::create(prototype: any, descriptors?: any) -> Object`
    ///
    /// `descriptors` gives it properties of its own, as in `js::define_properties`.
    /// Errors: `TypeError` unless `prototype` is an object or `js::NULL`.
    /// arangosh equivalent: `Object.create(prototype)`.
    ///
    /// ```rhai
    /// let base = js::object(#{ n: 1, twice: || this.n * 2 });
    /// let derived = js::create(base);
    /// derived.n = 5;
    /// assert::equal(derived.twice(), 10);
    /// assert::equal(base.n, 1);
    /// ```
    fn create(ctx: &Call, prototype: Dynamic, descriptors: Optional) -> Result {
        let object = JsObject::with_content(ObjectContent {
            prototype: inheritance::checked_prototype(ctx, &prototype)?,
            has_null_prototype: is_null(&prototype),
            ..ObjectContent::default()
        });
        if let Some(descriptors) = descriptors.filter(|descriptors| !descriptors.is_unit()) {
            members::define_all(ctx, &object, descriptors)?;
        }
        Ok(object.into())
    }

    /// Makes an object inherit the properties of `prototype`, and returns the object.
    ///
    /// `js::set_prototype(object: Object, prototype: any) -> Object`
    ///
    /// Errors: `TypeError` if `prototype` is neither an object nor `js::NULL`, if the object is frozen, or for a cycle.
    /// arangosh equivalent: `Object.setPrototypeOf(object, prototype)`.
    ///
    /// ```rhai
    /// let base = js::object(#{ n: 1 });
    /// let derived = js::set_prototype(js::object(), base);
    /// assert::equal(derived.n, 1);
    /// js::assert_exception(|| js::set_prototype(base, derived));
    /// ```
    fn set_prototype(ctx: &Call, object: Dynamic, prototype: Dynamic) -> Result {
        let value = to_js(object);
        let Some(object) = to_object(&holder(ctx, &value)) else {
            return Err(error::type_error(ctx, "only an object can be given a prototype"));
        };
        inheritance::set_prototype(ctx, &object, &prototype)?;
        Ok(value)
    }

    /// Returns the class of a value in brackets.
    ///
    /// `js::class_text(value: any) -> string`
    ///
    /// arangosh equivalent: `Object.prototype.toString.call(value)`.
    ///
    /// ```rhai
    /// assert::equal(js::class_text([1]), "[object Array]");
    /// ```
    fn class_text(value: Dynamic) -> ImmutableString {
        super::class_text(&value)
    }

    /// Creates an object of a class.
    ///
    /// `js::construct(class: any, argument…: any) -> Object`
    ///
    /// Errors: what the constructor throws; `TypeError` if `class` is neither a class nor a plain function.
    /// arangosh equivalent: `new Class(argument)`.
    ///
    /// ```rhai
    /// let Pair = js::class("Pair", #{ constructor: |a, b| { this.sum = a + b; } });
    /// assert::equal(js::construct(Pair, 1, 2).sum, 3);
    /// ```
    fn construct(ctx: &Call, class: Dynamic, args: Rest) -> Result {
        super::construct(ctx, &class, args.0)
    }

    /// Creates an object of a class, with the arguments in a list.
    ///
    /// `js::construct_with(class: any, arguments: any) -> Object`
    ///
    /// Errors: what the constructor throws; `TypeError` if `class` is neither a class nor a plain function.
    /// arangosh equivalent: `new Class(...arguments)`.
    ///
    /// ```rhai
    /// let Pair = js::class("Pair", #{ constructor: |a, b| { this.sum = a + b; } });
    /// assert::equal(js::construct_with(Pair, [1, 2]).sum, 3);
    /// ```
    fn construct_with(ctx: &Call, class: Dynamic, args: Dynamic) -> Result {
        super::construct(ctx, &class, elements_of(&args))
    }

    /// Calls a method of the parent class.
    ///
    /// `js::call_super(parent: any, name: any, this: any, argument…: any) -> any`
    ///
    /// `name` is "constructor" for the constructor.
    /// Errors: what the method throws; `TypeError` if there is no such method.
    /// arangosh equivalent: `super(argument)`, `super.name(argument)`.
    ///
    /// ```rhai
    /// let A = js::class("A", #{ text: || "a" });
    /// let B = js::class("B", A, #{ text: || js::call_super(A, "text", this) + "b" });
    /// assert::equal(js::construct(B).text(), "ab");
    /// ```
    fn call_super(ctx: &Call, parent: Dynamic, name: Dynamic, this: Dynamic, args: Rest) -> Result {
        let name = to_string(ctx, &name)?;
        let args: Vec<Dynamic> = args.0.into_iter().map(to_js).collect();
        let parent = resolve_class(ctx, &parent);
        let class = class_of(&parent);

        if name == "constructor" {
            call_super_constructor(ctx, &parent, class, &this, args)?;
            return Ok(this);
        }

        // In a static method, `this` is a class.
        let owner = if is_function(&this) {
            JsObject::of(&parent)
        } else {
            class.map(|class| class.prototype())
        };
        let property = owner.and_then(|owner| owner.property(&name));
        let method = deep::getter_or_value(&property.unwrap_or_default());
        if is_function(&method) {
            return call(ctx, &method, Some(&this), args);
        }

        let result = call_built_in(ctx, &this, &name, &args)?;
        result.ok_or_else(|| error::type_error(ctx, &format!("super.{name} is not a function")))
    }

    /// Calls a method of the parent class, with the arguments in a list.
    ///
    /// `js::apply_super(parent: any, name: any, this: any, arguments: any) -> any`
    ///
    /// Errors: what the method throws; `TypeError` if there is no such method.
    /// arangosh equivalent: `super(...arguments)`, `super.name(...arguments)`.
    ///
    /// ```rhai
    /// let A = js::class("A", #{ sum: |a, b| a + b });
    /// let B = js::class("B", A, #{ sum: || js::apply_super(A, "sum", this, [1, 2]) });
    /// assert::equal(js::construct(B).sum(), 3);
    /// ```
    fn apply_super(ctx: &Call, parent: Dynamic, name: Dynamic, this: Dynamic, args: Dynamic) -> Result {
        call_super(ctx, parent, name, this, Rest(elements_of(&args)))
    }

    /// Returns whether a value is an instance of the given class or of a subclass.
    ///
    /// `js::instance_of(value: any, class: any) -> boolean`
    ///
    /// Built-in classes can be given by name: "Error", "TypeError", "ArangoError", "Array", "Object", "Date", "RegExp",
    /// "Set", "Map", "Function".
    /// arangosh equivalent: `value instanceof Class`.
    ///
    /// ```rhai
    /// assert(js::instance_of([], "Array"));
    /// assert(!js::instance_of([], "Error"));
    /// ```
    fn instance_of(ctx: &Call, value: Dynamic, class: Dynamic) -> Result<bool> {
        is_instance(ctx, &value, &class)
    }
}
