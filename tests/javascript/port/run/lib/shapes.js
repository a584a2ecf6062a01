function point(x) { this.x = x; }
function area(width, height = 1) { return width * height; }
exports.point = point;
exports.area = area;
