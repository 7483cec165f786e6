#!/bin/sh
# Creates, renews and revokes certificates below the current directory. It needs OpenSSL 3. See docs/guide/security.md.
#
#   certificate.sh node NAME HOSTS    tls/NAME/tls.crt and tls.key, from the members' CA. HOSTS is a list such as DNS:raft1,IP:127.0.0.1
#   certificate.sh operator NAME      certificates/NAME.crt, .key and .pfx, from the members' CA
#   certificate.sh client NAME        the same, from the clients' CA
#   certificate.sh revoke NAME        adds all certificates that NAME has had to tls/trust/crl.pem
#   certificate.sh add-ca ROLE        creates a new CA for "members" or "clients". The old one is still trusted, but no longer signs
#   certificate.sh drop-old-ca ROLE   stops trusting all but the newest CA of that role
#
# The first certificate creates both CAs and an empty revocation list, in tls/trust. A node needs that folder and its own.
# certificates/ holds what must stay off the nodes.
set -eu

fail() {
    echo "$1" >&2
    exit 2
}

# publish FILE: renames FILE.new, so that a running node never reads half of it.
publish() {
    chmod 644 "$1.new"
    mv -f "$1.new" "$1"
}

# Prints the file with the trusted CAs of a role. The first one in it signs.
trusted_by() {
    case $1 in
        members) echo tls/trust/ca.crt ;;
        clients) echo tls/trust/client-ca.crt ;;
        *) fail "The role must be members or clients, not '$1'." ;;
    esac
}

# authority_of subject|issuer CERTIFICATE: prints the path of a CA's files, without their extension.
authority_of() {
    hash=$(openssl x509 -noout "-$1_hash" -in "$2")
    echo "certificates/authorities/$hash"
}

# issue KEY CERTIFICATE OPTION...
issue() {
    key=$1
    certificate=$2
    shift 2
    # A failure leaves only the old files. The rename also replaces a key that was given to the container's user.
    trap 'rm -f "$key.new" "$certificate.new"' EXIT
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$key.new" -out "$certificate.new" "$@"
    mv -f "$key.new" "$key"
    publish "$certificate"
}

# write_crl AUTHORITY
write_crl() {
    openssl ca -config "$1.cnf" -gencrl -out "$1.crl"
    cat certificates/authorities/*.crl > tls/trust/crl.pem.new
    publish tls/trust/crl.pem
}

# add_ca ROLE
add_ca() {
    trusted=$(trusted_by "$1")
    # A revocation list knows its CA only by name, so no two CAs may have the same one.
    issue certificates/authorities/new.key certificates/authorities/new.crt -days 3650 -subj "/CN=AkkaRaft $1 $(openssl rand -hex 4)"
    authority=$(authority_of subject certificates/authorities/new.crt)
    mv certificates/authorities/new.key "$authority.key"
    mv certificates/authorities/new.crt "$authority.crt"
    touch "$authority.index" "$trusted"
    printf '%s\n' "[ca]" "default_ca = own" "[own]" "certificate = $authority.crt" "private_key = $authority.key" \
        "database = $authority.index" "unique_subject = no" "default_md = sha256" "default_crl_days = 3650" > "$authority.cnf"
    cat "$authority.crt" "$trusted" > "$trusted.new"
    publish "$trusted"
    write_crl "$authority"
}

# sign ROLE NAME PATH OPTION...: writes PATH.key and PATH.crt.
sign() {
    trusted=$(trusted_by "$1")
    name=$2
    path=$3
    shift 3
    authority=$(authority_of subject "$trusted")
    issue "$path.key" "$path.crt" -days 365 -subj "/CN=$name" -CA "$authority.crt" -CAkey "$authority.key" \
        -addext basicConstraints=CA:FALSE "$@"
    # A renewal replaces the file, but the old certificate stays valid. So keep a copy, to be able to revoke it.
    mkdir -p "certificates/issued/$name"
    cp "$path.crt" "certificates/issued/$name/$(openssl x509 -noout -serial -in "$path.crt" | cut -d= -f2).crt"
}

# sign_caller ROLE NAME
sign_caller() {
    sign "$1" "$2" "certificates/$2" -addext extendedKeyUsage=clientAuth
    # Akka's own TLS transport reads only this format.
    openssl pkcs12 -export -in "certificates/$2.crt" -inkey "certificates/$2.key" -passout pass: -out "certificates/$2.pfx"
}

create_cas_once() {
    [ ! -e tls/trust ] || return 0
    [ ! -e certificates/authorities ] || fail "certificates/ has CAs, but tls/trust is missing. Copy it back from a node."
    mkdir -p tls certificates/authorities
    # A container reads the mounted folders as another user.
    mkdir -m 755 tls/trust
    add_ca members
    add_ca clients
}

case ${2-} in
    trust | .* | *[!A-Za-z0-9._-]*) fail "The name '$2' cannot be used. Choose one of letters, digits and '-', other than 'trust'." ;;
esac

umask 077
case "${1-} $#" in
    "node 3")
        create_cas_once
        [ -d "tls/$2" ] || mkdir -m 755 "tls/$2"
        sign members "$2" "tls/$2/tls" -addext extendedKeyUsage=serverAuth,clientAuth -addext "subjectAltName=$3"
        ;;
    "operator 2")
        create_cas_once
        sign_caller members "$2"
        ;;
    "client 2")
        create_cas_once
        sign_caller clients "$2"
        ;;
    "revoke 2")
        for issued in "certificates/issued/$2"/*.crt; do
            [ -e "$issued" ] || fail "'$2' has no certificate that could be revoked."
            authority=$(authority_of issuer "$issued")
            openssl ca -config "$authority.cnf" -revoke "$issued"
            rm "$issued"
            write_crl "$authority"
        done
        ;;
    "add-ca 2")
        # Without the other CAs' lists, the new file of revocations would let their certificates in again.
        [ -e certificates/authorities ] || fail "There is no CA to replace: certificates/authorities is missing."
        add_ca "$2"
        ;;
    "drop-old-ca 2")
        trusted=$(trusted_by "$2")
        openssl x509 -in "$trusted" -out "$trusted.new"
        publish "$trusted"
        ;;
    *) fail "Usage: $0 node NAME HOSTS | operator NAME | client NAME | revoke NAME | add-ca ROLE | drop-old-ca ROLE" ;;
esac
