export const Phone = js::class("Phone", #{
    "call": |who, times| { `${js::text(who)} rings ${js::text(times)} times` },
});
