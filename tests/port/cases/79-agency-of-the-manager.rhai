// needs: agents
// Tests reach the agency through a member of the instance manager.

import "arangosh/agency_mgr" as board;

board::set("Case/Chess", js::object(#{ moves: 1 }));
board::increaseVersion("Case/Chess/moves");
js::print_line(board::get("Case/Chess"), board::getAt("Case/Chess/moves"), board::getAt("Case/Go") == ());
js::print_line(board::call_("read", js::list([["/arango/Case/Chess/moves"]])));
board::remove("Case");
