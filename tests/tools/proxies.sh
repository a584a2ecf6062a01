# Usage: proxies.sh AGENCYSH SCHEME PROXY_COMMAND…, in new namespaces; see proxies.rs.
set -eux
export agencysh=$1
scheme=$2
shift 2

# The cluster listens on the loopback interface of its own namespace. Only the proxy can be reached from here.
mount -t tmpfs none /run
ip netns add cluster
ip link add outside type veth peer name inside netns cluster
ip address add 10.0.0.1/24 dev outside
ip link set outside up
ip -n cluster address add 10.0.0.2/24 dev inside
ip -n cluster link set inside up
ip -n cluster link set lo up

echo secret-of-the-cluster > secret
ip netns exec cluster "$@" > proxy.log 2>&1 &
ip netns exec cluster "$agencysh" cluster up --agents 3 --dbservers 2 --coordinators 1 --tls \
    --jwt-secret-file secret --data data --topology topology.json > up.log &
until grep -qs '^ready' up.log; do
    kill -0 $!
    sleep 0.2
done

inside() { ip netns exec cluster "$agencysh" --topology topology.json "$@"; }
leader=$(inside eval 'agency::current().leader().url')
ca_file=$(inside eval 'json::parse(fs::read("topology.json")).ca_file')
client() { "$agencysh" --endpoint "$leader" --jwt-secret-file secret --ca-file "$ca_file" "$@"; }

if client get Plan/Version --connect-timeout 0.2; then exit 1; fi
export AGENCYSH_PROXY=$scheme://gate:open-sesame@10.0.0.2:1080

client status --json > status.json
client dump --pack folder --output dump
client eval '
    let status = json::parse(fs::read("status.json"));
    assert::equal(status.agents.filter(|agent| agent.reachable && agent.term != ()).len(), 3);
    assert::equal(status.servers, #{ coordinators: #{ GOOD: 1 }, dbservers: #{ GOOD: 2 } });
    assert::equal(status.gaps, []);

    let manifest = json::parse(fs::read("dump/manifest.json"));
    assert::equal(manifest.agents.map(|agent| agent.files.len()), [3, 3, 3]);
    assert(manifest.liveness.values().all(|doubts| doubts.is_empty()));
    for server in cluster::current().servers() {
        assert::equal(server.request("GET", "/_api/version").code, 200);
    }

    let agency = agency::current();
    let leader = agency.leader().id;
    agency.set("Count", 1);
    process::run(env::get("agencysh"), ["cluster", "kill", leader, "--topology", "topology.json"]);
    assert::equal(agency.increment("Count"), 2);
    assert(agency.leader().id != leader);
'
