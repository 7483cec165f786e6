#!/usr/bin/env bash
# .NET on Linux: X509Chain accepts only a root as its anchor, not an intermediate CA in CustomTrustStore (dotnet/runtime#99426). Without the
# root, it reports PartialChain, and does not report that the intermediate has expired.
#
# Workaround: JudgedHere and the checks that replace it, in src/AkkaRaft/Transport/Tls/CertificateCheck.cs.
source "$(dirname "$0")/common.sh"

build <<'CSHARP'
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

var root = Issue("root", issuer: null, daysLeft: 30);
var current = Issue("current CA", root, daysLeft: 20);
var expired = Issue("expired CA", root, daysLeft: -1);

Report("root and CA trusted", Issue("leaf", current, daysLeft: 10), [root, current]);
Report("root and CA trusted", Issue("leaf", expired, daysLeft: 10), [root, expired]);
Report("only the CA trusted", Issue("leaf", current, daysLeft: 10), [current]);
Report("only the CA trusted", Issue("leaf", expired, daysLeft: 10), [expired]);
Report("only the CA trusted", Issue("expired leaf", current, daysLeft: -1), [current]);

static void Report(string name, X509Certificate2 leaf, X509Certificate2[] trusted)
{
    using var chain = new X509Chain();
    chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
    chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
    chain.ChainPolicy.CustomTrustStore.AddRange(trusted);
    var isValid = chain.Build(leaf);
    var elements = chain.ChainElements.Select(element =>
        $"{element.Certificate.Subject} [{string.Join(", ", element.ChainElementStatus.Select(fault => fault.Status))}]");
    Console.WriteLine($"{name}: {isValid}: {string.Join(", ", elements)}");
}

static X509Certificate2 Issue(string name, X509Certificate2? issuer, int daysLeft)
{
    var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
    request.CertificateExtensions.Add(new X509BasicConstraintsExtension(!name.EndsWith("leaf"), false, 0, critical: true));
    var signer = X509SignatureGenerator.CreateForECDsa(issuer?.GetECDsaPrivateKey() ?? key);
    var now = DateTimeOffset.UtcNow;
    var serial = RandomNumberGenerator.GetBytes(8);
    return request.Create(issuer?.SubjectName ?? request.SubjectName, signer, now.AddDays(-10), now.AddDays(daysLeft), serial)
        .CopyWithPrivateKey(key);
}
CSHARP
run >seen
expect <<'EXPECTED'
control  root and CA trusted: True: CN=leaf [], CN=current CA [], CN=root []
control  root and CA trusted: False: CN=leaf [], CN=expired CA [NotTimeValid], CN=root []
surprise only the CA trusted: False: CN=leaf [], CN=current CA [PartialChain]
surprise only the CA trusted: False: CN=leaf [], CN=expired CA [PartialChain]
surprise only the CA trusted: False: CN=expired leaf [NotTimeValid], CN=current CA [PartialChain]
EXPECTED
