using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace AkkaRaft.Tidy;

/// <summary>Compiles code as a new project would that references all packages.</summary>
internal static class Compiler
{
    private const string ImplicitUsings =
        """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private static readonly MetadataReference[] References =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Select(path => MetadataReference.CreateFromFile(path))];

    // Compilations that derive from these share their references, so that Roslyn binds them only once.
    private static readonly CSharpCompilation EmptyProgram = Empty(OutputKind.ConsoleApplication);
    private static readonly CSharpCompilation EmptyLibrary = Empty(OutputKind.DynamicallyLinkedLibrary);

    public static CSharpCompilation Compile(params IEnumerable<string> files)
    {
        var trees = files.Append(ImplicitUsings).Select(text => CSharpSyntaxTree.ParseText(text)).ToList();
        var isProgram = trees.Exists(tree => tree.GetRoot().ChildNodes().OfType<GlobalStatementSyntax>().Any());
        var empty = isProgram ? EmptyProgram : EmptyLibrary;
        return empty.AddSyntaxTrees(trees);
    }

    public static IEnumerable<string> Errors(this Compilation compilation) =>
        compilation.GetDiagnostics().Where(found => found.Severity == DiagnosticSeverity.Error).Select(error => error.ToString());

    private static CSharpCompilation Empty(OutputKind kind) => CSharpCompilation.Create(
        "Example", [], References, new CSharpCompilationOptions(kind, nullableContextOptions: NullableContextOptions.Enable));
}
