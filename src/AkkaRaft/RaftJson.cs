using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using AkkaRaft.Wire.Json;

namespace AkkaRaft;

/// <summary>
/// Configures System.Text.Json for commands, queries, results, states and rows. You need this class only if you use source generation.
/// </summary>
public static class RaftJson
{
    private static ImmutableArray<IJsonTypeInfoResolver> _resolvers = [new DefaultJsonTypeInfoResolver()];

    /// <summary>The options for commands. They reject unknown properties, because a server that ignored one would diverge.</summary>
    internal static JsonSerializerOptions Commands { get; } = new(JsonSerializerOptions.Strict)
    {
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new JsonStringEnumConverter(), new UtcDateTimeConverter(), new ExactStringConverter(), new OrdinalOrderConverter() },
        TypeInfoResolver = new Resolver(),
    };

    /// <summary>
    /// The options for states. A command can be refused, but a state cannot, so they accept nulls anywhere and any string or number. Use
    /// them only through <see cref="DeepStack"/>.
    /// </summary>
    internal static JsonSerializerOptions States { get; } = CreateStateOptions();

    /// <summary>The options for results. They ignore unknown properties, so that older clients can read newer results.</summary>
    internal static JsonSerializerOptions Results { get; } = new(States)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Skip,
        MaxDepth = Commands.MaxDepth,
    };

    /// <summary>The options for the rows of tables. Their depth has the usual limit, so they need no <see cref="DeepStack"/>.</summary>
    internal static JsonSerializerOptions Rows { get; } = new(States) { MaxDepth = Commands.MaxDepth };

    /// <summary>Uses generated metadata instead of reflection. Call it before the process starts a server or a client.</summary>
    /// <param name="context">A context with your commands, queries, results, state and rows. Its own options are not used.</param>
    public static void AddContext(JsonSerializerContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        ImmutableInterlocked.Update(ref _resolvers, resolvers => resolvers.Contains(context) ? resolvers : resolvers.Insert(0, context));
    }

    /// <summary>Throws in an application that has turned reflection off, as trimming does. AkkaRaft's own files need it.</summary>
    internal static void RequireReflection()
    {
        if (!JsonSerializer.IsReflectionEnabledByDefault)
        {
            throw new RaftConfigurationException(
                "JsonSerializerIsReflectionEnabledByDefault",
                "false, as in a trimmed application",
                "a server needs it, even with RaftJson.AddContext. Set it to true in the project file, and set TrimMode to partial");
        }
    }

    private static JsonSerializerOptions CreateStateOptions()
    {
        var options = new JsonSerializerOptions(Commands)
        {
            RespectNullableAnnotations = false,
            MaxDepth = DeepStack.MaxDepth,
            TypeInfoResolver = new Resolver().WithAddedModifier(WriteUnsetArraysAsEmpty),
        };

        // The first converter for a type wins.
        options.Converters.Insert(0, new AnyStringConverter());
        options.Converters.Add(new AnyCharConverter());
        options.Converters.Add(new AnyFloatConverter<double>(JsonMetadataServices.DoubleConverter));
        options.Converters.Add(new AnyFloatConverter<float>(JsonMetadataServices.SingleConverter));
        options.Converters.Add(new AnyFloatConverter<Half>(JsonMetadataServices.HalfConverter));

        // Until then, GetTypeInfo builds its result again for each call. A digest may come before the first snapshot has locked them.
        options.MakeReadOnly();
        return options;
    }

    /// <summary>
    /// Makes an unset immutable array serialize as an empty one. System.Text.Json throws for an <see cref="ImmutableArray{T}"/> that was
    /// never set.
    /// </summary>
    private static void WriteUnsetArraysAsEmpty(JsonTypeInfo info)
    {
        foreach (var property in info.Properties)
        {
            if (property is { Get: { } get, ShouldSerialize: null, PropertyType: { IsGenericType: true } type }
                && type.GetGenericTypeDefinition() == typeof(ImmutableArray<>))
            {
                var unset = Activator.CreateInstance(type)!;
                var empty = type.GetField(nameof(ImmutableArray<>.Empty))!.GetValue(null);
                property.Get = owner => get(owner) is var array && unset.Equals(array) ? empty : array;
            }
        }
    }

    private sealed class Resolver : IJsonTypeInfoResolver
    {
        public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
        {
            var info = _resolvers.Select(resolver => resolver.GetTypeInfo(type, options)).FirstOrDefault(found => found is not null);
            if (info is not { Kind: JsonTypeInfoKind.Object })
            {
                return info;
            }

            foreach (var property in info.Properties.ToList())
            {
                if (property.AssociatedParameter is { IsMemberInitializer: true })
                {
                    // If the JSON lacks this property, generated code sets it to 0 or null, whereas reflection keeps its initial value.
                    property.IsRequired = property.Get is not null && property.ShouldSerialize is null;
                }
                else if (property.AssociatedParameter is { HasDefaultValue: true } parameter)
                {
                    OmitDefault(property, parameter);
                }
                else if (property is { Set: null, AssociatedParameter: null })
                {
                    info.Properties.Remove(property);
                }
            }

            if (!type.IsSealed)
            {
                info.OnSerializing += value => RefuseDerived(value.GetType(), type);
            }

            return info;
        }

        /// <summary>
        /// Omits a property that has its default value. Older code can then read the JSON as long as new properties keep their defaults.
        /// </summary>
        private static void OmitDefault(JsonPropertyInfo property, JsonParameterInfo parameter)
        {
            var omitted = parameter.DefaultValue ?? Array.CreateInstance(parameter.ParameterType, 1).GetValue(0);
            property.ShouldSerialize = omitted is decimal or double or float
                ? (_, value) => !omitted.Equals(value) || value.ToString() != omitted.ToString()
                : (_, value) => !Equals(omitted, value);
        }

        private static void RefuseDerived(Type actual, Type declared)
        {
            if (actual != declared)
            {
                throw new JsonException($"{actual.Name} would be read back as {declared.Name}. Add a [JsonDerivedType] to the base type");
            }
        }
    }
}
