// A member that is copied from a missing one is undefined: JSON.stringify omits it.

let guests = js::parse("[{\"name\":\"Ada\",\"table\":4},{\"name\":\"Bo\"}]");
print(
    js::stringify(
        guests.map(
            js::function(
                |function__, guest| js::object(#{
                    name: js::property(guest, "name"),
                    table: js::property(guest, "table"),
                }),
                #{ length: 1 }
            )
        )
    )
);
