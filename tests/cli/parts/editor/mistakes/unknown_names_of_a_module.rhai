import "lib/shapes" as shapes;
let side = shapes::SIDE;
shapes::hidden();
