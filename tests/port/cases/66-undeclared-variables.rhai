// Without 'use strict', assigning to a name that is not declared makes a global. Here the name is also declared in
// another block.

fn label(box) {
    if js::truthy(box.small) {
        let tag = `S${js::text(box.id)}`;
        print(tag);
    } else {
        js::set_member(js::globals(), "tag", `L${js::text(box.id)}`);
        js::print_line(js::global_variable("tag"));
    }
}

label(js::object(#{ id: 1, small: true }));
label(js::object(#{ id: 2, small: false }));
