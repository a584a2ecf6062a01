let op = #{ new: 5, op: "set" };
