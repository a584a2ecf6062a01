let health = #{ Status: "FAILED" };
print(health.status != "FAILED");
