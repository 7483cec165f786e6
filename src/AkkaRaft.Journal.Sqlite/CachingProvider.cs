using LinqToDB;
using LinqToDB.DataProvider.SQLite;
using LinqToDB.Internal.DataProvider.SQLite;
using LinqToDB.Internal.SqlProvider;
using LinqToDB.Internal.SqlQuery;
using LinqToDB.Mapping;

namespace AkkaRaft.Journal.Sqlite;

/// <summary>linq2db's provider for SQLite, with one change: it builds the text of the plugin's INSERT only once.</summary>
/// <remarks>
/// linq2db builds a statement again for each call if any parameter could be null, in case that value would simplify the text. An INSERT
/// stays the same. A comparison with such a parameter has a check of its own, which this class keeps. The base
/// classes are public, but linq2db may change them in any version. Akka.Persistence.Sql uses their namespace too.
/// </remarks>
internal sealed class CachingProvider : SQLiteDataProvider
{
    private readonly Optimizer _optimizer;

    private CachingProvider()
        : base(SqliteFile.Provider, SQLiteProvider.Microsoft) => _optimizer = new Optimizer(SqlProviderFlags);

    public static CachingProvider Instance { get; } = new();

    public override ISqlOptimizer GetSqlOptimizer(DataOptions dataOptions) => _optimizer;

    private sealed class Optimizer(SqlProviderFlags flags) : SQLiteSqlOptimizer(flags)
    {
        public override bool IsParameterDependedElement(
            NullabilityContext nullability, IQueryElement element, DataOptions dataOptions, MappingSchema mappingSchema) =>
            element is not SqlParameter { IsQueryParameter: true }
            && base.IsParameterDependedElement(nullability, element, dataOptions, mappingSchema);
    }
}
