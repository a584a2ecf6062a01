export const name = "drill";

fn use_(wood) {
    `drilling ${js::text(wood)}`
}
