# Judges a command line as a real arangod does according to its manual and its starter, then runs the emulator.
# It is stricter in one respect: it rejects the obsolete options that a real one only warns about.
#
# The test puts these variables before this text:
#   version, v8, license   what --version prints; v8 is "none" without JavaScript
#   js, modules, data      the folders of its installation: scripts, enterprise scripts (or ""), ICU and timezone data
#   known, agencysh        the file with the names of all options; the emulator

fatal() {
    echo "FATAL $2"
    exit "$1"
}

if [ "$1" = --version ]; then
    printf '%s\n\nlicense: %s\nserver-version: %s\nv8-version: %s\n' "$version" "$license" "$version" "$v8"
    exit 0
fi

[ "$ICU_DATA/icudtl.dat" -ef "$data/icudtl.dat" ] || fatal 26 "failed to initialize ICU library"
[ "$TZ_DATA" -ef "$data/tzdata" ] || fatal 27 "failed to locate tzdata"

check_name() {
    case $version:$1 in
        3.*:tls.* | 4.*:ssl.*) return 1 ;;
        4.*:tls.*) set -- "ssl.${1#tls.}" ;;
    esac
    case $v8:$1 in
        none:javascript.* | none:foxx.*) return 1 ;;
    esac
    [ "$1" = configuration ] || grep -qFx -e "$1" -e "$1 flag" "$known"
}

name= role= endpoint= keyfile= directory= configuration= startup= module= apps=
for word in "$@"; do
    if [ -z "$name" ]; then
        name=${word#--}
        check_name "$name" || fatal 3 "unknown option '$word'"
        continue
    fi
    case $name in
        agency.activate) role=AGENT ;;
        cluster.my-role) role=$word ;;
        server.endpoint) endpoint=$word ;;
        ssl.keyfile | tls.keyfile) keyfile=$word ;;
        database.directory) directory=$word ;;
        configuration) configuration=$word ;;
        javascript.startup-directory) startup=$word ;;
        javascript.module-directory) module=$word ;;
        javascript.app-path) apps=$word ;;
    esac
    name=
done

[ -z "$name" ] || fatal 3 "no value for '--$name'"
[ -n "$configuration" ] || fatal 3 "the configuration file of the system service would be used"
[ -n "$directory" ] || fatal 1 "no database path has been supplied"
case $endpoint in
    "") fatal 1 "no endpoints have been specified" ;;
    ssl://*) [ -f "$keyfile" ] || fatal 1 "no keyfile for a secure endpoint" ;;
esac

# agents and DB-servers do not start V8
if [ "$v8" != none ] && [ "$role" = COORDINATOR ]; then
    [ "$startup" -ef "$js" ] || fatal 1 "no or wrong javascript.startup-directory '$startup'"
    [ -d "$apps" ] || fatal 1 "no value has been specified for --javascript.app-path"
    [ "$module" = "$modules" ] || [ "$module" -ef "$modules" ] || fatal 1 "wrong module directory '$module'"
fi

exec "$agencysh" arangod "$@"
