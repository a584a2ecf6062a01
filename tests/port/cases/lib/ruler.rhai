// A library for browsers and for shells alike.

let exports = js::property(js::current_module(), "exports");
let Ruler = js::constructor(
    "Ruler",
    js::function(|function__, length| { this.length = length; }, #{ name: "Ruler", length: 1, constructor: true })
);
Ruler.prototype.draw = js::function(
    |function__| { js::apply_method("-", "repeat", [js::property(this, "length")]) },
    #{ constructor: true }
);
if js::typeof(exports) == "undefined" {
    js::set_member(js::current_module().exports, "Ruler", Ruler);
} else {
    js::set_member(js::current_module(), "exports", Ruler);
}
