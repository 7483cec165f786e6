using AkkaRaft.Analyzers;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;

namespace AkkaRaft.Tidy;

/// <summary>RAFT016: code that expects null from a table of a value type.</summary>
public class MissingRowAnalyzerTests
{
    [Theory]
    [InlineData("_ = prices.Get(1) is { } price;")]
    [InlineData("_ = prices.Get(1) is decimal price;")]
    [InlineData("_ = prices.Get(1) is decimal;")]
    [InlineData("_ = prices.Get(1) != null;")]
    [InlineData("_ = null == prices.Get(1);")]
    [InlineData("_ = seats.Get(1) == null;")]
    [InlineData("_ = (object)prices.Get(1) is not null;")]
    [InlineData("var price = prices.Get(1); _ = price == null;")]
    [InlineData("decimal? price = prices.Get(1);")]
    [InlineData("_ = (double?)prices.Get(1);")]
    [InlineData("Func<Seat?> find = () => seats.Get(1);")]
    [InlineData("_ = prices.Get(1) == maybe;")]
    public async Task Expecting_null_is_an_error(string code)
    {
        var found = Assert.Single(await DiagnosticsAsync(code));

        Assert.Equal(("RAFT016", DiagnosticSeverity.Error), (found.Id, found.Severity));
    }

    [Theory]
    [InlineData("_ = prices.Get(1) + 1; _ = prices.Get(1) == 0; _ = prices.Get(1) == default; object result = prices.Get(1);")]
    [InlineData("_ = prices.Get(1) is > 0 and var price; _ = prices.Get(1) is var any; _ = seats.Get(1) is { Row: 1 };")]
    [InlineData("_ = prices.Get(1) + maybe; _ = prices.Get(1) > maybe; maybe += prices.Get(1);")]
    [InlineData("var price = prices.Get(1); maybe = price == 0 ? null : price;")]
    [InlineData("_ = names.Get(1) is { } name; _ = names.Get(1) != null; prices.TryGet(1, out _);")]
    public async Task Other_uses_are_allowed(string code) => Assert.Empty(await DiagnosticsAsync(code));

    private static async Task<IReadOnlyList<Diagnostic>> DiagnosticsAsync(string code)
    {
        var compilation = Compiler.Compile($$"""
            using AkkaRaft;
            record struct Seat(int Row);
            class Shop
            {
                void Run(TableRows<int, decimal> prices, TableRows<int, Seat> seats, TableRows<int, string> names, decimal? maybe)
                {
                    {{code}}
                }
            }
            """);
        Findings.AssertNone(compilation.Errors());
        return await compilation.WithAnalyzers([new MissingRowAnalyzer()]).GetAnalyzerDiagnosticsAsync();
    }
}
