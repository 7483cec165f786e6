using System.Net;
using AkkaRaft.Transport;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace AkkaRaft.Etcd.Transport;

/// <summary>The ports that <see cref="EtcdExtensions.ListenEtcd"/> has opened, and who can get in there.</summary>
internal sealed class EtcdListeners(EtcdOptions options) : IHasListeners
{
    public const string HowToClose = "Turn authentication on, or require client certificates with trusted-ca-file (ClientCertificateMode)";

    private readonly List<Port> _ports = [];

    public IReadOnlyList<Listener> Listeners => [.. _ports.Select(port => Describe(port.Options.IPEndPoint!, port.Https, options))];

    /// <summary>
    /// The listeners' URLs. Once the host has started, they have the real ports, also if the configured ones were 0 or were taken.
    /// </summary>
    public IEnumerable<string> Urls => _ports.Select(port => $"{(port.Https is null ? "http" : "https")}://{port.Options.IPEndPoint}");

    public static Listener Describe(IPEndPoint endpoint, HttpsConnectionAdapterOptions? https, EtcdOptions options)
    {
        const string withLogin = ", with a login if authentication is on";
        var listener = new Listener("the etcd API", $"{endpoint}", Listener.ThisMachine + withLogin);
        if (ChecksCertificates(https) && https!.ClientCertificateMode == ClientCertificateMode.RequireCertificate)
        {
            return listener with { Audience = Listener.Certified + withLogin };
        }

        if (IPAddress.IsLoopback(endpoint.Address))
        {
            return listener;
        }

        if (options.AllowUnauthenticated)
        {
            return listener with { Audience = Listener.Anyone + withLogin, Remedy = HowToClose, UsersCloseIt = true };
        }

        var certified = ChecksCertificates(https) ? $" and {Listener.Certified}" : "";
        return listener with { Audience = $"users with a login, and while authentication is off {Listener.ThisMachine}{certified}" };
    }

    /// <summary>Whether a client's certificate proves anything. After Kestrel's <c>AllowAnyClientCertificate</c>, it does not.</summary>
    public static bool ChecksCertificates(HttpsConnectionAdapterOptions? https) =>
        https is { ClientCertificateMode: ClientCertificateMode.AllowCertificate or ClientCertificateMode.RequireCertificate }
        && https.ClientCertificateValidation?.Method.DeclaringType?.Assembly != typeof(HttpsConnectionAdapterOptions).Assembly;

    public void Add(ListenOptions listen, HttpsConnectionAdapterOptions? https) => _ports.Add(new Port(listen, https));

    private sealed record Port(ListenOptions Options, HttpsConnectionAdapterOptions? Https);
}
