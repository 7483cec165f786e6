namespace AkkaRaft.Soak.Nodes;

/// <summary>A release of the application. Each has its own fingerprint, although all are the same program.</summary>
/// <param name="Number">How many builds came before it.</param>
/// <param name="Fixes">How many bugs it has fixed. No fix is taken back, so it applies whatever an earlier build has applied.</param>
internal sealed record Build(int Number, int Fixes)
{
    public static Build First { get; } = new(0, 0);

    public Build Next(bool fixesBug) => new(Number + 1, fixesBug ? Fixes + 1 : Fixes);

    public override string ToString() => $"build {Number} with {Fixes} fixes";
}
