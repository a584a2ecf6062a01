let host = "tcp://127.0.0.1:1";
agency::connect(#{ endpoints: [host], jwt_secrt: "x" });
fs::list("/", #{ missing: true });
