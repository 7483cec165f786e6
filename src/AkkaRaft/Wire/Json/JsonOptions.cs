using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace AkkaRaft.Wire.Json;

/// <summary>Builds the options that <see cref="RaftJson"/> holds.</summary>
internal static class JsonOptions
{
    private static ImmutableArray<IJsonTypeInfoResolver> _resolvers = [new DefaultJsonTypeInfoResolver()];

    public static void Add(JsonSerializerContext context) =>
        ImmutableInterlocked.Update(ref _resolvers, resolvers => resolvers.Contains(context) ? resolvers : resolvers.Insert(0, context));

    /// <summary>Returns options that refuse unknown members, nulls where the type allows none, and text that is not Unicode.</summary>
    /// <param name="omissions">Decide which members are left out.</param>
    public static JsonSerializerOptions Strict(params Action<JsonTypeInfo>[] omissions) => Finished(StrictWith(omissions));

    /// <summary>Returns options that accept nulls anywhere, and any string or number.</summary>
    /// <param name="maxDepth">The deepest nesting; 0 for the default of System.Text.Json.</param>
    /// <param name="unknownMembers">What becomes of a member that the type lacks.</param>
    /// <param name="omissions">Decide which members are left out.</param>
    public static JsonSerializerOptions Lenient(
        int maxDepth, JsonUnmappedMemberHandling unknownMembers, params Action<JsonTypeInfo>[] omissions)
    {
        var options = StrictWith([.. omissions, WriteUnsetArraysAsEmpty]);
        options.RespectNullableAnnotations = false;
        options.MaxDepth = maxDepth;
        options.UnmappedMemberHandling = unknownMembers;

        // The first converter for a type wins.
        options.Converters.Insert(0, new AnyStringConverter());
        options.Converters.Add(new AnyCharConverter());
        options.Converters.Add(new AnyFloatConverter<double>(JsonMetadataServices.DoubleConverter));
        options.Converters.Add(new AnyFloatConverter<float>(JsonMetadataServices.SingleConverter));
        options.Converters.Add(new AnyFloatConverter<Half>(JsonMetadataServices.HalfConverter));
        return Finished(options);
    }

    private static JsonSerializerOptions StrictWith(Action<JsonTypeInfo>[] modifiers) => new(JsonSerializerOptions.Strict)
    {
        IncludeFields = true,
        NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        Converters = { new JsonStringEnumConverter(), new UtcDateTimeConverter(), new ExactStringConverter(), new OrdinalOrderConverter() },
        TypeInfoResolver = new Resolver(modifiers),
    };

    private static JsonSerializerOptions Finished(JsonSerializerOptions options)
    {
        // Until then, GetTypeInfo builds its result again for each call.
        options.MakeReadOnly();
        return options;
    }

    /// <summary>
    /// Makes an unset immutable array serialize as an empty one, so that it does not stop a digest. System.Text.Json throws for an
    /// <see cref="ImmutableArray{T}"/> that was never set.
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

    private sealed class Resolver(Action<JsonTypeInfo>[] modifiers) : IJsonTypeInfoResolver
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
                else if (property is { Set: null, AssociatedParameter: null })
                {
                    info.Properties.Remove(property);
                }
            }

            if (!type.IsSealed)
            {
                info.OnSerializing += value => RefuseDerived(value.GetType(), type);
            }

            Array.ForEach(modifiers, modify => modify(info));
            return info;
        }

        private static void RefuseDerived(Type actual, Type declared)
        {
            if (actual != declared)
            {
                throw new JsonException(
                    $"A {JsonShape.NameOf(actual)} would come back as a {JsonShape.NameOf(declared)}. Add {TypeSet.Example(actual)} to"
                    + $" {JsonShape.NameOf(declared)}.");
            }
        }
    }
}
