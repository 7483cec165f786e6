using System.Reflection;
using System.Runtime.Loader;
using AkkaRaft.Core;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace AkkaRaft.Simulation;

/// <summary>A second copy of this test assembly in this process, on a core that is compiled with one deliberate bug.</summary>
internal sealed class Mutant(CoreMutation fault) : AssemblyLoadContext($"{fault}")
{
    private static readonly AssemblyName Core = typeof(ServerId).Assembly.GetName();

    /// <summary>What the core's project file adds to its sources.</summary>
    private static readonly string ProjectSource = $"""
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Threading;
        [assembly: System.Reflection.AssemblyVersion("{Core.Version}")]
        [assembly: System.Runtime.CompilerServices.InternalsVisibleTo("{typeof(Mutant).Assembly.GetName().Name}")]
        """;

    private static readonly MetadataReference[] Framework =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(path => Path.GetFileName(path).StartsWith("System.", StringComparison.Ordinal))
            .Select(path => MetadataReference.CreateFromFile(path)),
    ];

    private static readonly CSharpCompilationOptions Options =
        new(OutputKind.DynamicallyLinkedLibrary, optimizationLevel: OptimizationLevel.Release);

    /// <summary>Returns the same static method in the mutant. Its signature may use only types of .NET, which both copies share.</summary>
    public TMethod Find<TMethod>(TMethod method) where TMethod : Delegate
    {
        var tests = LoadFromAssemblyName(typeof(Mutant).Assembly.GetName());
        var copy = (MethodInfo)tests.ManifestModule.ResolveMethod(method.Method.MetadataToken)!;
        return copy.CreateDelegate<TMethod>();
    }

    protected override Assembly? Load(AssemblyName assemblyName)
    {
        if (assemblyName.Name == Core.Name)
        {
            using var core = Compile();
            return LoadFromStream(core);
        }

        // Whatever refers to the core must be loaded again, or it would use the correct one.
        var usesCore = assemblyName.Name!.StartsWith("AkkaRaft", StringComparison.Ordinal);
        return usesCore ? LoadFromAssemblyPath(Path.Combine(AppContext.BaseDirectory, $"{assemblyName.Name}.dll")) : null;
    }

    private MemoryStream Compile()
    {
        var sources = Directory.EnumerateFiles(SourceEdit.CoreFolder, "*.cs", SearchOption.AllDirectories)
            .Where(path => Path.GetRelativePath(SourceEdit.CoreFolder, path).Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj"))
            .ToDictionary(path => path, File.ReadAllText);
        foreach (var edit in MutationTable.EditsOf(fault))
        {
            sources[edit.FullPath] = edit.ApplyTo(sources[edit.FullPath]);
        }

        sources["Project.cs"] = ProjectSource;
        var trees = sources.Select(source => CSharpSyntaxTree.ParseText(source.Value, path: source.Key));
        var image = new MemoryStream();
        var result = CSharpCompilation.Create(Core.Name, trees, Framework, Options).Emit(image);
        if (!result.Success)
        {
            var errors = result.Diagnostics.Where(found => found.Severity == DiagnosticSeverity.Error);
            throw new InvalidOperationException($"The core does not compile with {fault}:\n{string.Join('\n', errors)}");
        }

        image.Position = 0;
        return image;
    }
}
