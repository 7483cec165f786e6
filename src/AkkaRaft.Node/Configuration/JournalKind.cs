namespace AkkaRaft.Node.Configuration;

/// <summary>The journals that <c>akkaraft cluster</c> can use.</summary>
internal enum JournalKind
{
    Sqlite,

    Files,
}
