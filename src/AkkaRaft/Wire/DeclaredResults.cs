using System.Collections.Concurrent;
using System.Reflection;

namespace AkkaRaft.Wire;

/// <summary>
/// The types that this process's commands and queries declare with <see cref="IReturns{T}"/>, by name. They are all that the reply to an
/// <c>Ask</c> can become, so a name from the network never loads a type. Thread-safe.
/// </summary>
internal static class DeclaredResults
{
    private static readonly ConcurrentDictionary<string, Type> ByName = new(
        new[] { typeof(bool), typeof(decimal), typeof(double), typeof(Guid) }.ToDictionary(type => type.ToString()));

    private static readonly HashSet<Assembly> Searched = [];
    private static readonly Lock Gate = new();

    /// <summary>Returns the result type that a command or query declares, or null. Replies can have that type from now on.</summary>
    public static Type? Of(Type request)
    {
        var result = request.GetInterfaces()
            .FirstOrDefault(each => each.IsGenericType && each.GetGenericTypeDefinition() == typeof(IReturns<>))
            ?.GenericTypeArguments[0];
        if (result is { ContainsGenericParameters: false })
        {
            ByName[result.ToString()] = result;
        }

        return result;
    }

    public static Type? Find(string name)
    {
        if (!ByName.ContainsKey(name))
        {
            SearchLoadedAssemblies();
        }

        return ByName.GetValueOrDefault(name);
    }

    /// <summary>Finds the requests that no codec has seen, because Akka has serialized them inside a <c>ShardingEnvelope</c>.</summary>
    private static void SearchLoadedAssemblies()
    {
        using var scope = Gate.EnterScope();
        var ours = typeof(IReturns<>).Assembly.GetName().Name;
        foreach (var assembly in AppDomain.CurrentDomain.GetAssemblies().Where(Searched.Add))
        {
            if (!assembly.IsDynamic && assembly.GetReferencedAssemblies().Any(reference => reference.Name == ours))
            {
                foreach (var type in TypesOf(assembly))
                {
                    Of(type);
                }
            }
        }
    }

    private static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partial)
        {
            // The application has never sent a type that it cannot load.
            return partial.Types.OfType<Type>();
        }
    }
}
