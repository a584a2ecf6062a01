"""Calls of python-arango that administer a cluster, against the coordinator at URL with the JWT secret in FILE.

python_arango.py URL FILE
"""

import sys
from importlib.metadata import version

import arango
import jwt
from arango.exceptions import ArangoServerError

url, secret_file = sys.argv[1:]
with open(secret_file) as file:
    secret = file.read().strip()
client = arango.ArangoClient(hosts=url)
counts = {"ok": 0, "failed": 0}


def call(name, function, *arguments, **options):
    try:
        result = function(*arguments, **options)
    except Exception as error:  # also errors in how the driver reads a response
        counts["failed"] += 1
        number = error.error_code if isinstance(error, ArangoServerError) else type(error).__name__
        print(f"failed  {name}: {number}: {error}")
        return None
    counts["ok"] += 1
    return result


def fails_with(number, name, function, *arguments, **options):
    try:
        function(*arguments, **options)
    except ArangoServerError as error:
        if error.error_code == number:
            counts["ok"] += 1
            return
        name = f"{name} with error {error.error_code} instead of {number}"
    counts["failed"] += 1
    print(f"failed  {name}")


system = call("login by password", client.db, "_system", username="root", password="", verify=True)
call("login by session token", client.db, "_system", username="root", password="", auth_method="jwt", verify=True)
token = jwt.encode({"iss": "arangodb", "server_id": "test"}, secret)
superuser = call("login by superuser token", client.db, "_system", superuser_token=token, verify=True)

for name in [
    "properties",
    "version",
    "details",
    "license",
    "status",
    "check_availability",
    "required_db_version",
    "engine",
    "statistics",
    "role",
    "mode",
    "time",
    "echo",
    "shutdown_progress",
    "read_log",
    "read_log_entries",
    "log_levels",
    "metrics",
    "databases",
    "databases_accessible_to_user",
    "collections",
    "users",
]:
    call(name, getattr(system, name))
call("statistics description", system.statistics, description=True)
call("set_log_levels", system.set_log_levels, agency="DEBUG")
call("set_mode readonly", superuser.set_mode, "readonly")
call("set_mode default", superuser.set_mode, "default")

call("create_user", system.create_user, "ann", "x")
fails_with(1702, "create_user twice", system.create_user, "ann", "x")
call("update_user", system.update_user, "ann", "y", extra={"team": 1})
call("user", system.user, "ann")
call("has_user", system.has_user, "ann")
call("create_database", system.create_database, "shop", users=[{"username": "ann", "password": "y"}])
fails_with(1207, "create_database twice", system.create_database, "shop")
call("permissions", system.permissions, "ann")
call("permission", system.permission, "ann", "shop")
call("update_permission", system.update_permission, "ann", "rw", "shop")
call("reset_permission", system.reset_permission, "ann", "shop")
call("grant again", system.update_permission, "ann", "rw", "shop")
shop = call("login of the new user", client.db, "shop", username="ann", password="y", verify=True)
fails_with(11, "a database without access", client.db("_system", username="ann", password="y").version)

orders = call("create_collection", shop.create_collection, "orders", shard_count=2)
fails_with(1207, "create_collection twice", shop.create_collection, "orders")
call("has_collection", shop.has_collection, "orders")
call("collection properties", orders.properties)
call("configure", orders.configure, sync=True)
call("shards", orders.shards)
index = call("add_index", orders.add_index, {"type": "persistent", "fields": ["customer"], "name": "by_customer"})
call("indexes", orders.indexes)
call("delete_index", orders.delete_index, index["id"])
call("cluster inventory", shop.replication.cluster_inventory)

cluster = system.cluster
for name in [
    "server_id",
    "server_role",
    "server_mode",
    "server_count",
    "health",
    "endpoints",
    "calculate_imbalance",
    "calculate_rebalance_plan",
    "rebalance",
]:
    call(f"cluster {name}", getattr(cluster, name))
db_server = next(id for id in cluster.health()["Health"] if id.startswith("PRMR"))
for name in ["server_version", "server_engine", "server_statistics", "server_maintenance_mode"]:
    call(f"cluster {name}", getattr(cluster, name), db_server)
call("execute_rebalance_plan", cluster.execute_rebalance_plan, [])
call("toggle_maintenance_mode on", cluster.toggle_maintenance_mode, "on")
call("toggle_maintenance_mode off", cluster.toggle_maintenance_mode, "off")

call("insert", orders.insert, {"x": 1})
call("a query", shop.aql.execute, "RETURN 1")
fails_with(9, "a stream transaction", shop.begin_transaction, write="orders")
fails_with(1228, "an unknown database", client.db("nope", username="root", password="").version)
call("delete_collection", shop.delete_collection, "orders")
call("delete_database", system.delete_database, "shop")
call("delete_user", system.delete_user, "ann")
fails_with(1703, "an unknown user", system.user, "ann")

print(f"python-arango {version('python-arango')}: {counts['ok']} passed, {counts['failed']} failed")
sys.exit(1 if counts["failed"] else 0)
