fn firstOf(list, count) {
    let rest = list.slice();
    let picked = js::list();
    while js::less(picked.length, count) {
        picked.push(js::property(rest.splice(0, 1), 0));
    }
    picked
}

export const jars = js::list(["rice", "beans", "oats"]);
