using AkkaRaft.Testing;

/// <summary>The runtime calls this class, by its name, in a process that has this assembly in <c>DOTNET_STARTUP_HOOKS</c>.</summary>
internal static class StartupHook
{
    public static void Initialize() => new Thread(ProcessProbe.Serve) { IsBackground = true, Name = nameof(ProcessProbe) }.Start();
}
