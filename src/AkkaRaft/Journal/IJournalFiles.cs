using Akka.Actor;
using Akka.Configuration;

namespace AkkaRaft.Journal;

/// <summary>The local files of a journal, for inspection and repair. A journal in a database server has none.</summary>
internal interface IJournalFiles
{
    /// <summary>A repair adds this, and the time, to the names of the files that it sets aside.</summary>
    const string SetAsideMark = ".damaged-";

    /// <summary>The file or folder, for messages.</summary>
    string Location { get; }

    /// <summary>Returns the same kind of journal in another data directory.</summary>
    IJournalFiles In(string dataDirectory);

    bool Exists(string serverId);

    /// <summary>Returns another server that has data in the same place, or null.</summary>
    string? OtherOwner(string serverId);

    /// <summary>Throws if the application keeps its own data in the server's files. The files may be damaged.</summary>
    /// <param name="serverId">The server.</param>
    /// <param name="plugin">The server's own section in <c>config</c>.</param>
    /// <param name="config">The settings of the actor system.</param>
    void RefuseShared(string serverId, string plugin, Config config)
    {
    }

    /// <summary>
    /// Returns where a broken write follows the last readable one, or null. The journal has passed its check, and will cut that write off.
    /// </summary>
    string? FindBrokenWrite(string serverId);

    /// <summary>Frees disk space, each second in the background. Returns what prevents that, or null.</summary>
    string? Maintain() => null;

    /// <summary>The files and folders that belong to this server alone. The one that <see cref="Exists"/> looks for comes last.</summary>
    IEnumerable<string> PathsOf(string serverId);

    /// <summary>Copies the readable part into a new subfolder of <c>temporary</c>.</summary>
    JournalCopy Copy(string serverId, string temporary, bool isInUse);

    /// <summary>Makes the plugin of a stopped server close its files, because a handle would follow a renamed file.</summary>
    Task ClosePluginAsync(ActorSystem system, string plugin, string serverId);

    /// <summary>Closes the idle connections, which outlive the actor system.</summary>
    void ClosePool();
}
