export const Phone = js::function(js::class("Phone", #{
    "call": js::function(
        |function__, who, times| { `${js::text(who)} rings ${js::text(times)} times` },
        #{ name: "call", length: 2 }
    ),
}), #{ name: "Phone", constructor: true });
