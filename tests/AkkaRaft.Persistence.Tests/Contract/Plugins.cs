using AkkaRaft.Persistence.Tests.Harness;

namespace AkkaRaft.Persistence.Tests.Contract;

// Each contract also runs against Akka.Persistence.Sql, so that it tests what Akka asks for, and not our reading of that.

[CollectionDefinition(nameof(OnRaft))]
public sealed class RaftCollection : ICollectionFixture<OnRaft>;

[CollectionDefinition(nameof(OnSql))]
public sealed class SqlCollection : ICollectionFixture<OnSql>;

[Collection(nameof(OnRaft))]
public sealed class RaftJournalContract(OnRaft host) : JournalContract(host);

[Collection(nameof(OnSql))]
public sealed class SqlJournalContract(OnSql host) : JournalContract(host);

[Collection(nameof(OnRaft))]
public sealed class RaftSnapshotContract(OnRaft host) : SnapshotContract(host);

[Collection(nameof(OnSql))]
public sealed class SqlSnapshotContract(OnSql host) : SnapshotContract(host);

[Collection(nameof(OnRaft))]
public sealed class RaftQueryContract(OnRaft host) : QueryContract(host);

[Collection(nameof(OnSql))]
public sealed class SqlQueryContract(OnSql host) : QueryContract(host);

[Collection(nameof(OnRaft))]
public sealed class RaftNamespaceContract(OnRaft host) : NamespaceContract(host);

[Collection(nameof(OnSql))]
public sealed class SqlNamespaceContract(OnSql host) : NamespaceContract(host);
