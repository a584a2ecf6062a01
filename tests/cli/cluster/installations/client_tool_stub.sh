# Takes the connection options of a client tool as the manual describes them, and runs the script in `--script` with
# that connection. The test puts the variable `agencysh` before this text.
# Like the real tools, it ends at SIGINT but not at SIGTERM, and it logs only if an option says where.
trap '' TERM
log=

fatal() {
    [ "$log" != - ] || echo "FATAL $1"
    exit 3
}

line="$*"
endpoint= secret= username= script=
unset password
while [ $# -gt 0 ]; do
    case ${0##*/}:$1 in
        *:--configuration) ;;
        *:--log.file) log=$2 ;;
        *:--idle) echo working; touch "$2"; exec sleep 600 ;;
        *:--server.endpoint) endpoint=$2 ;;
        *:--server.username) username=$2 ;;
        *:--server.password) password=$2 ;;
        arangodump:--server.jwt-secret-keyfile | arangorestore:--server.jwt-secret-keyfile) secret=$2 ;;
        *:--script) script=$2 ;;
        *) fatal "unknown option '$1'" ;;
    esac
    shift 2
done
echo "$0 $line"

if [ -n "$secret" ]; then
    [ -z "$username${password+given}" ] || fatal "cannot specify both a user and a JWT secret"
    exec "$agencysh" --endpoint "$endpoint" --jwt-secret-file "$secret" eval "$script"
fi

[ -n "${password+given}" ] || fatal "a real tool would prompt for the password"
case $password in
    @*@) password=$(printenv "$(echo "$password" | tr -d @)") ;;
esac
exec "$agencysh" --server.endpoint "$endpoint" --server.username "$username" --server.password "$password" \
    eval "$script"
