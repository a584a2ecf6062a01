fn weigh(grams) {
    `${js::text(js::div(grams, 1000))} kg`
}
