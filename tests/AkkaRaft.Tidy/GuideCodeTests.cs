using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AkkaRaft.Tidy;

/// <summary>
/// The C# blocks of a page compile together, with the types of samples/Bank that the page does not declare itself. A block that begins with
/// usings is a whole file and gets no other help. Other blocks hold types, members of a spec, or statements. Statements see
/// <see cref="Scope"/> and the variables of earlier blocks.
/// </summary>
[Trait("Lane", "ci")]
public partial class GuideCodeTests
{
    private const string Usings =
        """
        using System.Collections.Concurrent; using System.Collections.Immutable;
        using System.Security.Cryptography.X509Certificates; using Akka.Remote.Transport.DotNetty;
        using System.Text.Json; using System.Text.Json.Serialization;
        using Akka.Actor; using Akka.Cluster.Hosting; using Akka.Configuration; using Akka.Hosting; using Akka.Remote.Hosting;
        using AkkaRaft; using AkkaRaft.Core; using AkkaRaft.Hosting; using AkkaRaft.KeyValue; using AkkaRaft.TestKit;
        using Microsoft.Extensions.DependencyInjection; using Microsoft.Extensions.Hosting; using Microsoft.Extensions.Logging;
        using Akka.Cluster.Sharding; using AkkaRaft.Coordination; using AkkaRaft.Sharding; using MessagePack; using Xunit;
        using AkkaRaft.Persistence; using AkkaRaft.Persistence.Import;

        """;

    private const string Scope =
        """
        class PageScope : RaftTestKit
        {
            protected RaftClient raft; protected IActorRef server; protected KeyValueClient store;
            protected ActorSystem system; protected AkkaConfigurationBuilder akka; protected IServiceCollection services;
            protected RaftRegionOptions region;
            protected string[] args, contacts; protected CancellationToken stop; protected ConcurrentDictionary<string, string> settings;
            protected Func<long, CancellationToken, Task> WriteReportAsync; protected Func<CancellationToken, Task> LeadAsync;
        }
        """;

    public static TheoryData<string> Pages => ["README.md", .. Repository.Files("docs/guide", "*.md")];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_code_block_compiles(string page)
    {
        const string shop = "docs/guide/tutorial/2-state-machine.md";
        var usesShop = page.Contains("/tutorial/") && page != shop;

        Findings.AssertNone(ErrorsIn(page, Repository.Read(page) + (usesShop ? Repository.Read(shop) : "")));
    }

    [Theory]
    [InlineData("record A(Missing B);")]
    [InlineData("[Fact] public async Task A() { await AwaitLeader(); Missing(); }")]
    [InlineData("await raft.Missing();")]
    [InlineData("raft.Dispose()")]
    [InlineData("using AkkaRaft; raft.Dispose();")]
    [InlineData("using AkkaRaft; ActorSystem.Create(args[0]); return 0;")]
    public void An_error_is_reported_with_its_line_in_the_page(string code) =>
        Assert.StartsWith("page.md(3,", Assert.Single(ErrorsIn("page.md", $"Text\n```csharp\n{code}\n```")));

    [Fact]
    public void Blocks_see_earlier_variables_and_all_types()
    {
        string[] blocks = ["var a = new Deposit();", "var b = a.Own;", "var a = 1;", "record Deposit(int Own = 0);"];

        Findings.AssertNone(ErrorsIn("page.md", string.Concat(blocks.Select(code => $"```csharp\n{code}\n```\n"))));
    }

    private static IEnumerable<string> ErrorsIn(string page, string text)
    {
        List<string> files = [Usings + Scope], statements = [], declared = [];
        foreach (var block in Block().Matches(text).Select(match => match.Groups[1]))
        {
            if (Excerpts.In(text).Any(excerpt => excerpt.Code == block.Value))
            {
                // It is compiled as part of its file.
                continue;
            }

            var line = text.AsSpan(0, block.Index).Count('\n') + 1;
            var unit = SyntaxFactory.ParseCompilationUnit(block.Value);
            var code = unit.Members.OfType<GlobalStatementSyntax>().ToList();
            var types = Located(unit.Members.Except(code), page, line);
            declared.AddRange(TypesOf(unit).Select(type => type.Identifier.Text));
            if (unit.Usings.Count > 0)
            {
                var main = code.Count > 0 ? $"file class Whole {{ void Run(string[] args) {{ {Nest([Located(code, page, line)])} }} }}" : "";
                files.Add(Located(unit.Usings, page, line) + main + types);
            }
            else if (HasMembers(block.Value))
            {
                files.Add($"{Usings}partial class PageTests {{ {Located([unit], page, line)} }}");
            }
            else
            {
                files.Add(Usings + types);
                statements.Add(Located(code, page, line));
            }
        }

        files.Add($"{Usings}partial class PageTests : PageScope {{ void RunPage() {{ {Nest(statements)} }} }}");
        files.AddRange(
            from path in Repository.Sources("samples/Bank")
            let unit = SyntaxFactory.ParseCompilationUnit(Repository.Read(path))
            select Located([.. unit.Usings, .. TypesOf(unit).ExceptBy(declared, type => type.Identifier.Text)], path, 1));

        // The rest of the sample need not fit the types that the page has replaced.
        return Compiler.Compile(files).Errors().Where(error => !error.StartsWith("samples/", StringComparison.Ordinal));
    }

    /// <summary>A lambda can use the variables around it or declare them again, and can return anything.</summary>
    private static string Nest(IEnumerable<string> blocks) =>
        blocks.Reverse().Aggregate("", (later, block) => $"var nextBlock = async () => {{ {block} {later} }};");

    private static bool HasMembers(string code) =>
        SyntaxFactory.ParseMemberDeclaration($"class C {{ {code} }}") is ClassDeclarationSyntax { ContainsDiagnostics: false } type
        && type.Members.Any(member => member is not BaseTypeDeclarationSyntax && member.Modifiers.Count + member.AttributeLists.Count > 0);

    private static IEnumerable<BaseTypeDeclarationSyntax> TypesOf(CompilationUnitSyntax unit) =>
        unit.DescendantNodes(node => node is not BaseTypeDeclarationSyntax).OfType<BaseTypeDeclarationSyntax>();

    private static string Located(IEnumerable<SyntaxNode> nodes, string path, int firstLine) => string.Concat(nodes.Select(node =>
        $"\n#line {firstLine + node.SyntaxTree.GetLineSpan(node.FullSpan).StartLinePosition.Line} \"{path}\"\n{node.ToFullString()}\n"));

    [GeneratedRegex("^ *```csharp\r?\n(.*?)^ *```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex Block();
}
