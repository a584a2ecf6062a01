// console.topic writes to the log, not to the standard output, and must not stop the script.

js::console_topic("bakery=info", "loaves:", 12, #{ kind: "rye" });
js::console_topic("bakery=debug", "the oven is hot");
print("done");
