import "lib/shapes" as lib;
lib::aera(1, 2);
