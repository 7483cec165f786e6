namespace AkkaRaft.Server.Protocol;

/// <summary>Lets a server's supervisor replace damaged data without a restart of the process.</summary>
internal interface IServerRepair
{
    /// <summary>Damage that was found before the server was created. The server must not open that journal.</summary>
    DataDamagedException? KnownDamage { get; }

    /// <summary>Waits for the other members, and leaves an empty journal. The server has stopped.</summary>
    /// <exception cref="DataDamagedException">A repair is not possible. Nothing was changed.</exception>
    Task RunAsync(DataDamagedException damage, CancellationToken cancellation);
}
