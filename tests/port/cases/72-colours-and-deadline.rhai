import "arangosh/internal" as internal;

let GREEN = internal::COLORS.COLOR_GREEN;
let RESET = internal::COLORS.COLOR_RESET;
let RED = js::property(internal::COLORS, "COLOR_RED");
print(js::stringify(`${js::text(GREEN)}ripe${js::text(RESET)} ${js::text(RED)}rotten${js::text(RESET)}`));
internal::SetGlobalExecutionDeadlineTo(60);
print(internal::SetGlobalExecutionDeadlineTo(0));
