let cards = js::list(["ace", "king", "queen", "king", "ten"]);
let hand = js::sample_size(["ace", "king", "queen", "ten"], 3);
js::print_line(
    js::property(hand, "length"),
    js::uniq(hand).length,
    js::property(js::sample_size(cards, 9), "length"),
    js::property(js::sample_size(cards), "length")
);
js::print_line(
    js::nth(cards, 1),
    js::nth(cards, -1),
    js::take_right(cards, 2),
    js::find_last_index(cards, js::function(|function__, c| c == "king", #{ length: 1 }))
);
js::print_line(
    js::intersection_with(cards, ["ten", "ace"]),
    js::take_while(cards, js::function(|function__, c| c != "queen", #{ length: 1 })),
    js::fill(js::apply(js::builtin("Array"), (), [2]), "x"), js::floor_to(2.7)
);
js::print_line(js::entries_of(#{ a: 1 }), cards.filter(js::builtin("lodash.identity")).length);
