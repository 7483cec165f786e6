using AkkaRaft.Journal.Sqlite;
using LinqToDB;
using LinqToDB.Data;
using LinqToDB.Internal.DataProvider.SQLite;
using LinqToDB.Internal.SqlProvider;
using LinqToDB.Internal.SqlQuery;
using LinqToDB.Mapping;

namespace AkkaRaft.Tests.Journal;

/// <summary>The provider extends classes that linq2db may change in any version, and no package limits that version.</summary>
public sealed class CachingProviderTests
{
    private readonly DataOptions _options =
        new DataOptions().UseConnectionString(SqliteFile.Provider, "Data Source=:memory:").UseDataProvider(CachingProvider.Instance);

    /// <summary>With another version, read its <c>IsParameterDependedElement</c> and the callers before you change this number.</summary>
    [Fact]
    public void The_version_of_linq2db_is_the_one_whose_internals_were_read() =>
        Assert.Equal("6.5", typeof(SQLiteDataProvider).Assembly.GetName().Version!.ToString(fieldCount: 2));

    [Fact]
    public void Only_linq2dbs_own_optimizer_builds_a_statement_again_for_a_parameter_that_can_be_null()
    {
        var provider = CachingProvider.Instance;
        var parameter = new SqlParameter(new DbDataType(typeof(string)), "text", value: "a") { IsQueryParameter = true };

        Assert.True(DependsOnValue(new SQLiteSqlOptimizer(provider.SqlProviderFlags)));
        Assert.False(DependsOnValue((BasicSqlOptimizer)provider.GetSqlOptimizer(_options)));

        bool DependsOnValue(BasicSqlOptimizer optimizer) =>
            optimizer.IsParameterDependedElement(NullabilityContext.NonQuery, parameter, _options, provider.MappingSchema);
    }

    [Fact]
    public void A_cached_statement_is_right_for_null_and_for_a_value()
    {
        using var database = new DataConnection(_options);
        var table = database.CreateTable<Row>();
        string?[] texts = [null, "a", null, "b"];

        Array.ForEach(texts, text => database.Insert(new Row { Text = text }));

        Assert.Equal([2, 1, 2, 1], texts.Select(text => table.Count(row => row.Text == text)));
    }

    public sealed class Row
    {
        [Column(CanBeNull = true)]
        public string? Text { get; set; }
    }
}
