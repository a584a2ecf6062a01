"""A server on loopback that has no state: it notes each request, and gives a plausible, fixed answer."""

import collections
import gzip
import http.server
import json
import re
import struct
import threading
import time
import urllib.parse
import zlib


def unpack(data, at=0):
    """Reads one VelocyPack value; returns it with the position after it."""
    head = data[at]
    number = lambda start, width, signed=False: int.from_bytes(data[start : start + width], "little", signed=signed)
    simple = {0x01: [], 0x0A: {}, 0x18: None, 0x19: False, 0x1A: True}
    if head in simple:
        return simple[head], at + 1
    if head == 0x1B:
        value = struct.unpack_from("<d", data, at + 1)[0]
        return (int(value) if value.is_integer() else value if abs(value) < float("inf") else str(value)), at + 9
    if 0x20 <= head <= 0x2F:
        width = head % 8 + 1
        return number(at + 1, width, head < 0x28), at + 1 + width
    if 0x30 <= head <= 0x3F:
        return head - (0x30 if head < 0x3A else 0x40), at + 1
    if 0x40 <= head <= 0xBF:
        start, size = (at + 9, number(at + 1, 8)) if head == 0xBF else (at + 1, head - 0x40)
        return data[start : start + size].decode("utf-8", "replace"), start + size
    if head in (0x13, 0x14):
        size, start = 0, at + 1
        while True:
            size |= (data[start] & 127) << 7 * (start - at - 1)
            start += 1
            if data[start - 1] < 128:
                break
        stop = at + size - 1
        while data[stop] >= 128:
            stop -= 1
    elif 0x02 <= head <= 0x12:
        width = 1 << (head - (2 if head < 10 else 11)) % 4
        size = number(at + 1, width)
        start = at + 1 + width * (1 if head < 6 or width == 8 else 2)
        count = 0 if head < 6 else number(at + size - 8, 8) + 1 if width == 8 else number(at + 1 + width, width)
        stop = at + size - count * width
        while data[start] == 0:
            start += 1
    else:
        raise ValueError(head)
    items = []
    while start < stop:
        item, start = unpack(data, start)
        items.append(item)
    return (dict(zip(items[::2], items[1::2])) if head == 0x14 or 0x0B <= head <= 0x12 else items), at + size


def decoded(body, kind):
    try:
        if "velocypack" in kind:
            value, end = unpack(body)
            return value if end == len(body) else {"hex": body.hex()}
        return json.loads(body, parse_float=lambda text: int(float(text)) if float(text).is_integer() else float(text))
    except (ValueError, IndexError):
        return {"text": body.decode("latin-1")} if body else None


def collection(name):
    name = {"11": "things", "12": "links"}.get(name, name)
    return dict(
        id="12" if name == "links" else "11",
        name=name,
        type=3 if name == "links" else 2,
        status=3,
        isSystem=False,
        globallyUniqueId="h1/" + name,
    )


def document(key="k"):
    return dict(_key=key, _id="things/" + key, _rev="r1")


def refusal(code, number, message):
    return code, dict(error=True, code=code, errorNum=number, errorMessage=message)


def database_answer(method, database, path, query, body):
    """Returns the status and the body with which ArangoDB would roughly answer."""
    area, rest = (path.split("/") + [""])[2], path.split("/")[3:]
    given = body if isinstance(body, dict) else {}
    ok = lambda status=200, /, **members: (status, {"error": False, "code": status, **members})
    index = dict(id="things/5", name="by_a", type="persistent", fields=["a"], unique=False, sparse=False)
    view = dict(id="21", name="seen", type="arangosearch", globallyUniqueId="h1/21")
    if "missing" in path:
        return refusal(404, dict(document=1202, index=1212, database=1228, user=1703).get(area, 1203), "not found")
    if given.get("name") == "taken":
        return refusal(409, 1207, "duplicate name")
    if area == "version":
        return 200, dict(
            server="arango", license="community", version="3.12.7", details=dict(mode="server", role="SINGLE")
        )
    if path == "/_open/auth":
        return refusal(404, 404, "unknown path")
    if path == "/_admin/server/role":
        return ok(role="SINGLE", mode="default")
    if area == "engine":
        return 200, dict(name="rocksdb")
    if area == "database":
        current = dict(name=database, id="1", path="none", isSystem=database == "_system")
        return ok(result=current if rest == ["current"] else ["_system", "other"] if method == "GET" else True)
    if area == "collection":
        if not rest and method == "GET":
            return ok(result=[collection("things"), collection("links")])
        name = rest[0] if rest else given.get("name", "new")
        if name not in ("things", "links", "11", "12") and len(rest) == 1:
            return refusal(404, 1203, "collection or view not found")
        extra = dict(
            count=dict(count=3),
            figures=dict(figures=dict(indexes=dict(count=1))),
            revision=dict(revision="7"),
            checksum=dict(checksum="9", revision="7"),
            shards=dict(shards=["s1"]),
            responsibleShard=dict(shardId="s1"),
            rename=dict(name=given.get("name")),
            loadIndexesIntoMemory=dict(result=True),
        )
        properties = dict(
            waitForSync=False, cacheEnabled=False, schema=None, keyOptions=dict(type="traditional"), numberOfShards=1
        )
        return ok(**{**collection(name), **properties, **extra.get(rest[-1] if rest else "", {})})
    if area == "document":
        if given.get("_key") == "taken":
            return refusal(409, 1210, "unique constraint violated")
        if rest[-1:] == ["stale"]:
            return refusal(412, 1200, "conflict")
        if isinstance(body, list):
            return 202, [
                dict(error=True, errorNum=1210, errorMessage="taken") if one == {"_key": "taken"} else document()
                for one in body
            ]
        if method in ("GET", "HEAD"):
            return 200, dict(document(rest[-1]), b=1, a=[1, None])
        return 202, {} if query.get("silent") == "true" else document()
    if area in ("cursor", "simple"):
        text = given.get("query", "")
        if "SYNTAX" in text:
            return refusal(400, 1501, "syntax error")
        extra = dict(warnings=[], stats=dict(writesExecuted=2, writesIgnored=0, scannedFull=3))
        if "MANY" in text:
            return ok(201, result=[1, 2], hasMore=True, id="77", count=3, extra=extra, cached=False)
        if rest[-1:] == ["77"]:
            return ok(result=[3], hasMore=False, id="77", count=3, extra=extra, cached=False)
        return ok(
            201,
            result=[document()],
            document=document(),
            documents=[document()],
            deleted=2,
            updated=2,
            replaced=2,
            removed=2,
            ignored=0,
            hasMore=False,
            count=1,
            extra=extra,
            cached=False,
        )
    if area == "index":
        return ok(indexes=[index], identifiers={"things/5": index}) if method == "GET" and not rest else ok(**index)
    if area == "view":
        if rest and rest[0] not in ("seen", "21"):
            return refusal(404, 1203, "collection or view not found")
        return ok(result=[view]) if method == "GET" and not rest else ok(**view, links={})
    if area == "transaction":
        status = dict(PUT="committed", DELETE="aborted").get(method, "running")
        return ok(result=dict(id="31", status=status)) if rest else ok(result=42, transactions=[])
    if area == "edges":
        return ok(edges=[dict(document(), _to="things/b")])
    if area == "user":
        user = dict(user="ann", active=True, extra={})
        return ok(result="rw") if len(rest) > 1 else ok(**user) if rest or method != "GET" else ok(result=[user])
    if area == "analyzer":
        analyzer = dict(name="_system::plain", type="identity", properties={}, features=[])
        return ok(result=[analyzer]) if method == "GET" and not rest else (200, analyzer)
    if area == "query" and rest[:1] in (["current"], ["slow"]) and method == "GET":
        return 200, []
    if area == "query":
        return ok(parsed=True, collections=[], bindVars=[], ast=[])
    if area == "explain":
        return ok(plan=dict(nodes=[]), warnings=[], cacheable=True, stats={})
    return ok(result=dict(b=1, a=2))


PLAIN = {
    "text": ([("Content-Type", "text/plain")], "gr\u00fc\u00df".encode()),
    "json": (
        [("Content-Type", "application/json; charset=utf-8")],
        b'{"b":1,"a":[1.0,2.5,null],"big":9007199254740993}',
    ),
    "broken": ([("Content-Type", "application/json")], b'{"a":'),
    "lines": ([("Content-Type", "application/x-arango-dump")], b'{"a":1}\n{"a":2}\n'),
    "bytes": ([("Content-Type", "application/octet-stream")], b"a\x00\xff\xfeb"),
    "vpack": ([("Content-Type", "application/x-velocypack")], bytes.fromhex("140941623141613202")),
    "empty": ([("Content-Type", "application/json")], b""),
    "untyped": ([], b'{"a":1}'),
    "gzip": ([("Content-Type", "text/plain"), ("Content-Encoding", "gzip")], gzip.compress(b"packed", mtime=0)),
    "deflate": ([("Content-Type", "text/plain"), ("Content-Encoding", "deflate")], zlib.compress(b"packed")),
    "headers": (
        [("Content-Type", "text/plain"), ("X-Twice", "1"), ("X-Twice", "2"), ("X-MiXed", "Case"), ("X-Empty", "")],
        b"x",
    ),
}
# It makes no difference to a server whether these are sent.
DEFAULT_PARAMETERS = """details=false compact=true keepNull=true mergeObjects=true skipDocumentValidation=false
    returnNew=false returnOld=false withStats=false all=false ignoreRevs=true""".split()
DEFAULT_MEMBERS = [("count", False), ("stream", False), ("bindVars", {}), ("options", {}), ("users", [])]


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def reply(self, status, headers, body):
        self.send_response_only(status)
        for name, value in headers + [("Content-Length", str(len(body)))]:
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def answer(self):
        raw = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = decoded(raw, self.headers.get("Content-Type", ""))
        url = urllib.parse.urlsplit(self.path)
        database, path = re.match(r"(?:/_db/([^/]*))?(.*)", urllib.parse.unquote(url.path), re.S).groups()
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        headers = {name.lower(): value for name, value in self.headers.items()}
        self.server.note(self.command, database or "_system", path, query, headers, body)
        as_json = lambda status, value: self.reply(
            status, [("Content-Type", "application/json")], json.dumps(value).encode()
        )
        first, _, rest = path[1:].partition("/")
        if first == "echo":
            as_json(
                200, dict(method=self.command, target=self.path, headers=headers, text=raw.decode("latin-1"), body=body)
            )
        elif first in PLAIN:
            self.reply(200, *PLAIN[first])
        elif first == "status":
            self.reply(int(rest), [("Content-Type", "text/plain")], b"" if rest in ("204", "304") else b"why")
        elif first == "refused":
            as_json(*refusal(int(rest), 1234, "no"))
        elif first == "redirect":
            status, _, target = rest.partition("/")
            self.reply(int(status), [("Location", self.server.url + "/" + target)], b"")
        elif first in ("relative", "loop"):
            self.reply(307, [("Location", "/text" if first == "relative" else self.server.url + "/loop")], b"")
        elif first == "chunks":
            self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n")
        elif first in ("slow", "hangup"):
            time.sleep(20 if first == "slow" else 0)
            self.close_connection = True
        elif database == "missing":
            as_json(*refusal(404, 1228, "database not found"))
        else:
            as_json(*database_answer(self.command, database or "_system", path.rstrip("/"), query, body))

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = do_HEAD = do_OPTIONS = answer

    def log_message(self, *_):
        pass


class Stub(http.server.ThreadingHTTPServer):
    """`requests` has, for each content of the file `current`, the requests that arrived meanwhile."""

    block_on_close = False

    def __init__(self, current):
        super().__init__(("127.0.0.1", 0), Handler)
        self.current, self.port, self.requests = current, self.server_port, collections.defaultdict(list)
        self.url, self.endpoint = f"http://127.0.0.1:{self.port}", f"tcp://127.0.0.1:{self.port}"
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def note(self, method, database, path, query, headers, body):
        # A shell may keep what it has looked up, so whether it asks again says nothing.
        lookups = r"/_api/(version|database/current|(collection|view)(/[^/]*)?)|/_admin/server/role"
        if path in ("/_open/auth", "/hangup") or method == "GET" and re.fullmatch(lookups, path):
            return
        if path.startswith("/_api/"):
            query = {name: value for name, value in query.items() if f"{name}={value}" not in DEFAULT_PARAMETERS}
            if isinstance(body, dict) and not path.startswith("/_api/document"):
                body = {name: value for name, value in body.items() if (name, value) not in DEFAULT_MEMBERS}
        chosen = {name: value for name, value in headers.items() if re.match("if-|x-(?!arango-(driver|queue))", name)}
        parts = dict(database=database != "_system" and database, query=query, headers=chosen)
        entry = dict(request=f"{method} {path.rstrip('/')}", **{name: part for name, part in parts.items() if part})
        if body is not None:
            entry["body"] = body
        self.requests[self.current.read_text() if self.current.exists() else ""].append(entry)

    def handle_error(self, *_):
        pass

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
