fn leader(servers) {
    servers.find(|server| isleader(server))
}

try {
    print(leader(["DB1"]));
} catch {
    throw "there is no leader";
}
