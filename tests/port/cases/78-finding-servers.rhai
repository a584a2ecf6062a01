// needs: a coordinator and three DB-servers

import "arangosh/instance_manager" as instanceManager;
import "arangosh/test_helper" as helper;
import "arangosh/test_helper_common" as test_helper_common;

let kitchens = helper::getDBServers();
print(kitchens.length, helper::getCoordinators().length, helper::getServersByType("agent").length);
print(
    test_helper_common::getUrlById(kitchens[0].id) == kitchens[0].url,
    helper::getEndpointById(kitchens[0].id) == kitchens[0].url
);
print(instanceManager::get_arangods().length);
