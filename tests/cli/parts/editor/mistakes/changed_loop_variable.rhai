import "lib/options" as options;
let arguments = ["--name", "DB1"];
for i in 0..arguments.len() {
    if arguments[i] == "--name" {
        i += 1;
        print(options::label(arguments[i]));
    }
}
print(missing);
