#!/usr/bin/env bash
# .NET 10.0.12 on Linux: X509Chain does not end a chain at an intermediate CA in CustomTrustStore, and does not say that this CA has expired.
#
# Guess: each certificate in CustomTrustStore can be the anchor. If a chain fails, the status of each element lists all of its faults.
# Seen: only a root can be the anchor (dotnet/runtime #99426 proposes another mode). Without the root, Build returns false with PartialChain.
# The status is then the same for a current and for an expired intermediate. The dates of the leaf are still checked, and so are those of the
# intermediate once its root is known.
# Why it matters: the certificate of a team's issuing CA is not enough to trust what it signs. And the status of a partial chain is not a
# complete list of faults: a program that reports them must compare the dates of the last certificate itself.
set -euo pipefail
folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
cd "$folder"
cat >finding.csproj <<'CSPROJ'
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup><OutputType>Exe</OutputType><TargetFramework>net10.0</TargetFramework><ImplicitUsings>enable</ImplicitUsings><Nullable>enable</Nullable></PropertyGroup>
</Project>
CSPROJ
cat >Program.cs <<'CSHARP'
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
dotnet run -v quiet | tee output
diff - output <<'EXPECTED'
root and CA trusted: True: CN=leaf [], CN=current CA [], CN=root []
root and CA trusted: False: CN=leaf [], CN=expired CA [NotTimeValid], CN=root []
only the CA trusted: False: CN=leaf [], CN=current CA [PartialChain]
only the CA trusted: False: CN=leaf [], CN=expired CA [PartialChain]
only the CA trusted: False: CN=expired leaf [NotTimeValid], CN=current CA [PartialChain]
EXPECTED
