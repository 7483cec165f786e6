using AkkaRaft;

/// <summary>The section <c>Tls</c>, with the arguments of <c>WithRaftTls</c>.</summary>
internal sealed class TlsOptions : IRaftOptions
{
    public string? Ca { get; set; }

    public string? Certificate { get; set; }

    public string? Key { get; set; }

    public string? Password { get; set; }

    public string? ClientCa { get; set; }

    public string? Crl { get; set; }
}
