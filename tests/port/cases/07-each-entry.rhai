const health = js::object(#{
    "AGNT-1": #{ Role: "Agent", Status: "GOOD" },
    "CRDN-1": #{ Role: "Coordinator", Status: "GOOD" },
    "PRMR-1": #{ Role: "DBServer", Status: "GOOD" },
    "PRMR-2": #{ Role: "DBServer", Status: "FAILED" },
});

// for in, with the guard that goes with it
for id in js::keys_in(health) {
    if health.hasOwnProperty(id) {
        print(`${id} ${js::text(js::property(health[id], "Status"))}`);
    }
}

// for of over a list, over names, over pairs
for server in js::values(health) {
    if js::property(server, "Role") == "Agent" {
        continue;
    }
    js::print_line(js::property(server, "Role"));
}
for entry in js::entries(health) {
    let id = entry[0];
    let Status = js::property(entry[1], "Status");
    if Status != "GOOD" {
        print(`${id} is ${js::text(Status)}`);
        break;
    }
}

// return in a callback only ends this call
let count = 0;
for id in js::keys(health) {
    if id.substr(0, 4) != "PRMR" {
        continue;
    }
    count += 1;
}
print(count);

// lodash goes over lists and objects, and stops at false
js::each(health, js::function(|function__, server, id| {
    print(id);
    if js::property(server, "Role") == "Coordinator" {
        return false;
    }
}, #{ length: 2, constructor: true }));
for (value, index) in ["x", "y"] {
    print(`${index}` + value);
}
for _element in js::values_of(()) {
    print("never printed");
}

fn firstBad() {
    for id in js::keys(global::health) {
        if js::property(global::health[id], "Status") != "GOOD" {
            return id; // this one ends the function
        }
    }
    js::NULL
}

js::print_line(firstBad());

let letters = js::list();
for letter in js::iterate("abc") {
    letters.unshift(letter);
}
print(letters.join(""));

js::list([3, 4]).forEach(js::function(|function__, value, index, all| {
    all[index] = value * 10;
    if index == 1 {
        js::print_line(all);
    }
}, #{ length: 3 }));
