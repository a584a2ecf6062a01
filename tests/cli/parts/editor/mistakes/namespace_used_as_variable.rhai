agency.get("x");
