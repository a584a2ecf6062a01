export const name = "saw";

fn use_(wood) {
    `sawing ${js::text(wood)}`
}
