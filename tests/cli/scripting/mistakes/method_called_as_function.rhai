agency::get("x");
