using Akka.Actor;

namespace AkkaRaft.Storage;

/// <summary>The local files of a journal, for inspection and repair. A journal in a database server has none.</summary>
internal interface IJournalFiles
{
    /// <summary>The file or folder, for messages.</summary>
    string Location { get; }

    /// <summary>Returns the same kind of journal in another data directory.</summary>
    IJournalFiles In(string dataDirectory);

    bool Exists(string serverId);

    /// <summary>Returns another server that has data in the same place, or null.</summary>
    string? OtherOwner(string serverId);

    /// <summary>The files and folders that belong to this server alone. The one that <see cref="Exists"/> looks for comes last.</summary>
    IEnumerable<string> PathsOf(string serverId);

    /// <summary>Copies the readable part into a new subfolder of <c>temporary</c>.</summary>
    JournalCopy Copy(string serverId, string temporary, bool isInUse);

    /// <summary>Makes the plugin of a stopped server close its files, because a handle would follow a renamed file.</summary>
    Task ClosePluginAsync(ActorSystem system, string plugin, string serverId);

    /// <summary>Closes the idle connections, which outlive the actor system.</summary>
    void ClosePool();
}
