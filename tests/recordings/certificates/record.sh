#!/bin/bash
# Creates the certificates in this directory, and records in table.tsv whether curl accepts them.
# Needs curl, and OpenSSL before 3.2, which still writes version 1. tests/cli/connections/trust.rs reads the results.
set -euo pipefail
cd "$(dirname "$0")"
work=$(mktemp -d)
trap 'rm -r "$work"' EXIT

cat >"$work/config" <<END
[issuer]
database = $work/index
new_certs_dir = $work
serial = $work/serial
policy = policy
[policy]
commonName = supplied
END

new_key() { openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out "$1"; }

# issue NAME COMMON_NAME ISSUER [EXTENSION...]; the variables `from`, `to` and `digest` replace the defaults.
issue() {
    local name=$1 subject=$2 issuer=$3 options=(-cert "$3.pem")
    shift 3
    [ "$issuer" = "$name" ] && options=(-selfsign)
    [ $# -gt 0 ] && options+=(-extfile "$work/extensions")
    printf '%s\n' "$@" >"$work/extensions"
    : >"$work/index"

    openssl req -new -key "$work/$name.key" -subj "/CN=$subject" -out "$work/request"
    openssl ca -batch -notext -config "$work/config" -name issuer -rand_serial -md "${digest:-sha256}" \
        -startdate "${from:-2020}0101000000Z" -enddate "${to:-2120}0101000000Z" \
        -keyfile "$work/$issuer.key" "${options[@]}" -in "$work/request" -out "$name.pem"
}

# server NAME COMMON_NAME ISSUER [EXTENSION...]
server() {
    cp server.key "$work/$1.key"
    issue "$@"
}

# authority NAME ISSUER [EXTENSION...]; also issues a valid server certificate `below-NAME`.
authority() {
    new_key "$work/$1.key"
    issue "$1" "$1" "${@:2}"
    from='' to='' server "below-$1" db "$1" $host
}

# row CHAIN TRUSTED [REASON]; the reason is a part of our error message, if we refuse the chain.
row() {
    local name verdict=refuses
    for name in ${1//,/ }; do cat "$name.pem"; done >"$work/chain"
    for name in ${2//,/ }; do cat "$name.pem"; done >"$work/trusted"
    local options=()
    sed '1,/END CERTIFICATE/d' "$work/chain" >"$work/rest"
    [ -s "$work/rest" ] && options=(-cert_chain "$work/rest")

    : >"$work/log"
    openssl s_server -www -naccept 1 -accept 127.0.0.1:0 -cipher DEFAULT:@SECLEVEL=0 \
        -cert "$work/chain" -key server.key "${options[@]}" >"$work/log" &
    until grep -q ACCEPT "$work/log"; do kill -0 $!; sleep 0.05; done

    # Exit code 60 means that the certificate was refused. Any other failure ends the recording.
    local url=https://localhost:$(sed -n 's/^ACCEPT.*://p' "$work/log")
    if curl -s --noproxy '*' --cacert "$work/trusted" -o /dev/null "$url"; then verdict=accepts; else [ $? = 60 ]; fi
    wait
    printf '%s\t%s\t%s\t%s\n' "$1" "$2" $verdict "${3:--}" >>table.tsv
}

host=subjectAltName=DNS:localhost
ca=basicConstraints=CA:TRUE
unknown=1.2.3.4=critical,ASN1:NULL
new_key server.key
printf 'chain\ttrusted\t%s\treason\n' "$(curl -V | awk 'NR == 1 { print $1, $2, $5 }')" >table.tsv

authority root root $ca
authority other-root other-root $ca
server server db root $host
row server root
row server server
row below-root other-root,root
row below-other-root,other-root root 'not signed by a trusted authority'

# The certificate of the server.
to=2021 server expired db root $host
row expired root 'expired on'
server other-host localhost root subjectAltName=DNS:other.test
row other-host root 'not valid for name'
server common-name localhost root basicConstraints=CA:FALSE
row common-name root
server other-common-name db root basicConstraints=CA:FALSE
row other-common-name root 'not valid for name'
server for-clients db root $host extendedKeyUsage=clientAuth
row for-clients for-clients 'not meant for TLS servers'
server for-revocations db root $host keyUsage=cRLSign
row for-revocations root 'not meant for TLS servers'
server critical localhost critical $unknown
row critical critical 'extension 1.2.3.4'
digest=sha1 server sha1 db root $host
row sha1 root weak
row sha1 sha1,root weak
server self-signed db self-signed $host $ca
row self-signed self-signed
server version1 localhost root
row version1 root 'version 1'
row version1 version1,root
server marked-as-authority db root $host $ca
row marked-as-authority root 'marked as an authority'

# The trusted authority.
to=2021 authority expired-root expired-root $ca
row below-expired-root expired-root 'expired on'
row below-expired-root below-expired-root,expired-root 'expired on'
cp "$work/expired-root.key" "$work/renewed-root.key"
issue renewed-root expired-root renewed-root $ca
row below-expired-root expired-root,renewed-root
from=2119 authority future-root future-root $ca
row below-future-root future-root 'not valid yet'
authority version1-root version1-root
row below-version1-root version1-root
authority unmarked-root unmarked-root keyUsage=keyCertSign
row below-unmarked-root unmarked-root 'not an authority'
authority other-server root subjectAltName=DNS:other.test
row below-other-server other-server 'not an authority'
authority client-root client-root $ca extendedKeyUsage=clientAuth
row below-client-root client-root 'not meant for TLS servers'
authority constrained constrained $ca 'nameConstraints=critical,permitted;DNS:other.test'
row below-constrained constrained 'name constraints'
row below-constrained below-constrained,constrained 'name constraints'
server constrained-common-name localhost constrained basicConstraints=CA:FALSE
row constrained-common-name constrained 'name constraints'

# Intermediate authorities.
authority intermediate root $ca
authority second intermediate $ca
row below-second,second,intermediate root
row below-intermediate intermediate
row below-other-server,other-server root 'not an authority'
authority not-signing root $ca keyUsage=digitalSignature
row below-not-signing,not-signing root 'not an authority'
authority short-root short-root $ca,pathlen:0
authority too-deep short-root $ca
row below-short-root short-root
row below-too-deep,too-deep short-root 'more intermediate authorities'
