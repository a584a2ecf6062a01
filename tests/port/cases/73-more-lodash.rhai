let cards = js::list(["ace", "king", "queen", "king", "ten"]);
let hand = js::sample_size(["ace", "king", "queen", "ten"], 3);
print(hand.length, js::uniq(hand).length, js::sample_size(cards, 9).length, js::sample_size(cards).length);
js::print_line(
    js::nth(cards, 1),
    js::nth(cards, -1),
    js::take_right(cards, 2),
    js::find_last_index(cards, |c| c == "king")
);
js::print_line(
    js::intersection_with(cards, ["ten", "ace"]), js::take_while(cards, |c| c != "queen"),
    js::fill(js::apply(js::builtin("Array"), (), [2]), "x"), js::floor_to(2.7)
);
js::print_line(js::entries_of(#{ a: 1 }), cards.filter(js::builtin("lodash.identity")).length);
