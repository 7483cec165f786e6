#!/bin/sh
# Creates or renews a key and a certificate below the current directory. It needs OpenSSL 3. See docs/guide/program/containers.md.
#
#   certificate.sh node NAME HOSTS      tls/NAME.crt and .key, from the members' CA. HOSTS is a list such as DNS:raft1,IP:127.0.0.1
#   certificate.sh operator NAME        certificates/NAME.crt and .key, from the members' CA
#   certificate.sh etcd-client NAME     certificates/NAME.crt and .key, from the CA of etcd's clients
#
# The first certificate from a CA creates that CA. tls/ holds what the nodes need. certificates/ holds what must stay off the nodes.
set -eu

fail() {
    echo "$1" >&2
    exit 2
}

# issue KEY CERTIFICATE OPTION...
issue() {
    key=$1
    certificate=$2
    shift 2
    # A failure leaves only the old files. The rename also replaces a key that was given to the container's user.
    trap 'rm -f "$key.new" "$certificate.new"' EXIT
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$key.new" -out "$certificate.new" "$@"
    chmod 644 "$certificate.new"
    mv -f "$key.new" "$key"
    mv -f "$certificate.new" "$certificate"
}

case "${1-} $#" in
    "node 3") folder=tls ca=ca usage=serverAuth,clientAuth ;;
    "operator 2") folder=certificates ca=ca usage=clientAuth ;;
    "etcd-client 2") folder=certificates ca=etcd-ca usage=clientAuth ;;
    *) fail "Usage: $0 node NAME HOSTS | operator NAME | etcd-client NAME" ;;
esac
name=$2
hosts=${3-}
case $name in
    ca | etcd-ca) fail "The files of a CA have the name '$name'. Choose another name." ;;
esac

umask 077
mkdir -p tls certificates
if [ ! -e "tls/$ca.crt" ] && [ ! -e "certificates/$ca.key" ]; then
    issue "certificates/$ca.key" "tls/$ca.crt" -days 3650 -subj "/CN=AkkaRaft $ca"
fi

issue "$folder/$name.key" "$folder/$name.crt" -days 365 -subj "/CN=$name" -CA "tls/$ca.crt" -CAkey "certificates/$ca.key" \
    -addext basicConstraints=CA:FALSE -addext "extendedKeyUsage=$usage" ${hosts:+-addext "subjectAltName=$hosts"}
