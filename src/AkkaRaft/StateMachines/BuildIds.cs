using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using System.Runtime.Loader;
using System.Security.Cryptography;
using System.Text;

namespace AkkaRaft.StateMachines;

/// <summary>
/// Identifies the build of a state machine: its assembly, the program's, and all that these reference outside of .NET itself. The compiler
/// gives each assembly a module version id that changes with its content.
/// </summary>
internal static class BuildIds
{
    /// <summary>The fingerprints that have been computed. A region creates its state machine for each of its groups.</summary>
    private static readonly ConcurrentDictionary<Type, long> Known = new();

    /// <summary>Returns the fingerprint of a state machine in this program. It is never 0, which stands for unknown code.</summary>
    public static long Of(Type stateMachine) => Known.GetOrAdd(stateMachine, type => Of(type, Assembly.GetEntryAssembly()));

    /// <param name="stateMachine">The user's class.</param>
    /// <param name="program">The host's assembly. It may inject code that the state machine knows only as an interface.</param>
    public static long Of(Type stateMachine, Assembly? program)
    {
        SortedDictionary<string, Guid> modules = new(StringComparer.Ordinal);
        AddType(stateMachine, modules);
        if (program is not null)
        {
            AddAssembly(program, modules);
        }

        var description = $"{stateMachine} on .NET {Environment.Version.Major}: {string.Join(", ", modules)}";
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(description));

        // Messages carry only numbers up to half of the range.
        return (long)(BinaryPrimitives.ReadUInt64LittleEndian(hash) >> 2) | 1;
    }

    /// <summary>Returns the short form of a fingerprint, for a status.</summary>
    public static string ToText(long fingerprint) => $"{(uint)fingerprint:x8}";

    /// <summary>
    /// Adds the assemblies of a type and of its type arguments. A generic state machine from a library does not reference the assemblies of
    /// its type arguments.
    /// </summary>
    private static void AddType(Type type, SortedDictionary<string, Guid> modules)
    {
        AddAssembly(type.Assembly, modules);
        foreach (var argument in type.GenericTypeArguments)
        {
            AddType(argument, modules);
        }
    }

    private static void AddAssembly(Assembly assembly, SortedDictionary<string, Guid> modules)
    {
        var name = assembly.GetName();
        if (IsPlatform(name) || !modules.TryAdd($"{name.Name}", assembly.ManifestModule.ModuleVersionId))
        {
            return;
        }

        foreach (var reference in assembly.GetReferencedAssemblies())
        {
            AddReference(reference, assembly, modules);
        }
    }

    /// <summary>
    /// Adds a referenced assembly and its own references. It reads the file where there is one, because a process should not load the parts
    /// of a program that it never uses.
    /// </summary>
    private static void AddReference(AssemblyName name, Assembly user, SortedDictionary<string, Guid> modules)
    {
        if (IsPlatform(name) || modules.ContainsKey($"{name.Name}"))
        {
            return;
        }

        // A program that was published as a single file has no folder of assemblies.
        var folder = Path.GetDirectoryName(user.Location);
        var file = folder is null ? null : Path.Combine(folder, $"{name.Name}.dll");
        if (!File.Exists(file))
        {
            if (TryLoad(name, user) is { } loaded)
            {
                AddAssembly(loaded, modules);
            }

            return;
        }

        using PEReader image = new(File.OpenRead(file));
        var metadata = image.GetMetadataReader();
        modules.Add($"{name.Name}", metadata.GetGuid(metadata.GetModuleDefinition().Mvid));
        foreach (var reference in metadata.AssemblyReferences)
        {
            AddReference(metadata.GetAssemblyReference(reference).GetAssemblyName(), user, modules);
        }
    }

    /// <summary>
    /// Whether an assembly is part of .NET. Such assemblies differ between operating systems and patches of the runtime, although the hosts
    /// run the same build.
    /// </summary>
    private static bool IsPlatform(AssemblyName assembly) =>
        $"{assembly.Name}".Split('.')[0] is "System" or "Microsoft" or "netstandard" or "mscorlib";

    /// <summary>
    /// Loads an assembly, or returns null. Libraries refer to optional assemblies. Code that cannot be loaded cannot take part in
    /// <c>Apply</c> either.
    /// </summary>
    private static Assembly? TryLoad(AssemblyName name, Assembly user)
    {
        try
        {
            return AssemblyLoadContext.GetLoadContext(user)?.LoadFromAssemblyName(name);
        }
        catch (Exception cause) when (cause is FileNotFoundException or FileLoadException or BadImageFormatException)
        {
            return null;
        }
    }
}

/// <summary>A state machine that only wraps the user's, and so must say which code it runs.</summary>
internal interface IStateMachineWrapper
{
    /// <summary>An instance of the state machine that it runs.</summary>
    IStateMachine Inner { get; }

    long BuildId { get; }

    /// <summary>Whether it holds many entities, so that its commands and queries are <see cref="Messages.EntityMessage"/>s.</summary>
    bool HasEntities { get; }

    /// <summary>Returns the user's state machine, however often it is wrapped.</summary>
    static IStateMachine Unwrap(IStateMachine machine) => machine is IStateMachineWrapper wrapper ? Unwrap(wrapper.Inner) : machine;
}
