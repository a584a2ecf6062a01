// A library for browsers and for shells alike.

let exports = js::current_module().exports;
let Ruler = js::constructor("Ruler", |length| { this.length = length; });
Ruler.prototype.draw = || { js::apply_method("-", "repeat", [this.length]) };
if js::typeof(exports) == "undefined" {
    js::set_member(js::current_module().exports, "Ruler", Ruler);
} else {
    js::set_member(js::current_module(), "exports", Ruler);
}
