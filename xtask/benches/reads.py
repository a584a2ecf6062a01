"""Reads a small value from an agent again and again. Arguments: HOST:PORT, number of reads."""

import http.client
import json
import sys


def post(connection, route, body):
    connection.request("POST", f"/_api/agency/{route}", json.dumps(body), {"Content-Type": "application/json"})
    return json.loads(connection.getresponse().read())


def main():
    connection = http.client.HTTPConnection(sys.argv[1])
    count = int(sys.argv[2])
    post(connection, "write", [[{"/arango/bench/value": 1}]])

    total = 0
    for _ in range(count):
        total += post(connection, "read", [["/arango/bench/value"]])[0]["arango"]["bench"]["value"]
    print(total)


main()
