// Gives node the `print` of arangosh.
global.print = console.log;
