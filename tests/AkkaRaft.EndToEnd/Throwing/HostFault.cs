namespace AkkaRaft.EndToEnd.Throwing;

/// <summary>The kinds of faults that <see cref="HostFaults"/> inflicts.</summary>
internal enum HostFault
{
    Kill,
    Restart,
    Pause,
    Transfer,
    TransferToDown,
    RestartAll,
    KillAll,
    Deploy,
    DeployAll,
}
