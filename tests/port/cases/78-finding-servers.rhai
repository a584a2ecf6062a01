// needs: a coordinator and three DB-servers

import "arangosh/instance_manager" as instanceManager;
import "arangosh/test_helper" as helper;
import "arangosh/test_helper_common" as test_helper_common;

let kitchens = helper::getDBServers();
js::print_line(
    js::property(kitchens, "length"),
    js::property(helper::getCoordinators(), "length"),
    js::property(helper::getServersByType("agent"), "length")
);
print(
    test_helper_common::getUrlById(js::property(js::property(kitchens, 0), "id"))
        == js::property(js::property(kitchens, 0), "url"),
    helper::getEndpointById(js::property(js::property(kitchens, 0), "id"))
        == js::property(js::property(kitchens, 0), "url")
);
js::print_line(js::property(instanceManager::get_arangods(), "length"));
