using System.Collections;
using System.Linq.Expressions;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace AkkaRaft.Simulation;

/// <summary>How an <see cref="Archive"/> writes and reads the instances of one type.</summary>
internal abstract class Shape
{
    /// <summary>These are saved by their items, because their capacity and their layout depend on their past.</summary>
    private static readonly Type[] Collections = [typeof(List<>), typeof(Queue<>), typeof(HashSet<>), typeof(Dictionary<,>)];

    /// <summary>Whether two references to one instance must stay that way. Records and collections are compared by content.</summary>
    public virtual bool HasIdentity => false;

    public static Shape Of(Type type, IReadOnlyList<Type> shared, IReadOnlyList<Type> zeroed)
    {
        if (type == typeof(byte[]))
        {
            return new Bytes();
        }

        if (type.IsArray || (type.IsGenericType && Collections.Contains(type.GetGenericTypeDefinition())))
        {
            var item = type.GetInterface(typeof(IEnumerable<>).Name)!.GenericTypeArguments;
            return (Shape)Activator.CreateInstance(typeof(Items<>).MakeGenericType(item), type)!;
        }

        if (type.Namespace == "System.Collections.Immutable")
        {
            return new Shared(EqualityComparer<object>.Create((x, y) => ItemsOf(x).SequenceEqual(ItemsOf(y)), x => ItemsOf(x).Count()));
        }

        if (type.IsAssignableTo(typeof(Exception)))
        {
            return new Shared(EqualityComparer<object>.Create((x, y) => ((Exception)x!).Message == ((Exception)y!).Message, _ => 0));
        }

        if (type == typeof(string) || type.IsAssignableTo(typeof(MemberInfo)) || shared.Any(type.IsAssignableTo))
        {
            return new Shared(EqualityComparer<object>.Default);
        }

        return type.IsAssignableTo(typeof(Delegate)) ? new Closure(type) : new Plain(type, zeroed.Contains(type));

        static IEnumerable<object> ItemsOf(object? collection) => ((IEnumerable)collection!).Cast<object>();
    }

    public abstract void Write(Archive archive, object value);

    public abstract object Read(Archive archive);

    private sealed class Plain(Type type, bool isZeroed) : Shape
    {
        private readonly Action<Archive, object>? _moveFields = isZeroed ? null : Fields.OfObject(type);

        /// <summary>The compiler gives each record a clone method, and wraps a collection expression in a type of its own.</summary>
        public override bool HasIdentity { get; } =
            type.GetMethod("<Clone>$") is null && !type.Name.StartsWith("<>z", StringComparison.Ordinal);

        public override void Write(Archive archive, object value) => _moveFields?.Invoke(archive, value);

        public override object Read(Archive archive)
        {
            var value = RuntimeHelpers.GetUninitializedObject(type);
            if (HasIdentity)
            {
                archive.OnCreated(value);
            }

            _moveFields?.Invoke(archive, value);
            return value;
        }
    }

    private sealed class Shared(IEqualityComparer<object> equality) : Shape
    {
        private readonly Numbering<object> _values = new(equality);

        /// <summary>Most values come from a load, and need no comparison of their content.</summary>
        private readonly Dictionary<object, int> _byReference = new(ReferenceEqualityComparer.Instance);

        public override void Write(Archive archive, object value)
        {
            if (!_byReference.TryGetValue(value, out var number))
            {
                number = _values.NumberOf(value);
                _byReference.TryAdd(_values[number], number);
            }

            archive.WriteNumber(number);
        }

        public override object Read(Archive archive) => _values[archive.ReadNumber()];
    }

    private sealed class Bytes : Shape
    {
        private readonly Numbering<byte[]> _values = Numbering.OfBytes();

        public override void Write(Archive archive, object value) => archive.WriteNumber(_values.NumberOf([.. (byte[])value]));

        public override object Read(Archive archive) => _values[archive.ReadNumber()].Clone();
    }

    private sealed class Closure(Type type) : Shape
    {
        public override void Write(Archive archive, object value)
        {
            archive.WriteObject(((Delegate)value).Method);
            archive.WriteObject(((Delegate)value).Target);
        }

        public override object Read(Archive archive) => ((MethodInfo)archive.ReadObject()!).CreateDelegate(type, archive.ReadObject());
    }

    private sealed class Items<T> : Shape
    {
        private readonly Func<T[], object> _create = items => items;

        /// <summary>Sorts a set or a dictionary, whose own order is that of the insertions. Null for a sequence.</summary>
        private readonly Func<T, int>? _order;

        public Items(Type type)
        {
            if (!type.IsArray)
            {
                var items = Expression.Parameter(typeof(T[]));
                var create = Expression.New(type.GetConstructor([typeof(IEnumerable<T>)])!, items);
                _create = Expression.Lambda<Func<T[], object>>(create, items).Compile();
            }

            if (type.IsAssignableTo(typeof(IDictionary)) || type == typeof(HashSet<T>))
            {
                var item = Expression.Parameter(typeof(T));
                Expression key = type == typeof(HashSet<T>) ? item : Expression.Property(item, "Key");
                _order = Expression.Lambda<Func<T, int>>(Expression.Call(key, nameof(GetHashCode), null), item).Compile();
            }
        }

        public override void Write(Archive archive, object value)
        {
            var items = ((IEnumerable<T>)value).ToArray();
            if (_order is not null && items.Length > 1)
            {
                Array.Sort([.. items.Select(_order)], items);
            }

            archive.WriteNumber(items.Length);
            MoveAll(archive, items);
        }

        public override object Read(Archive archive)
        {
            var count = archive.ReadNumber();
            var items = count == 0 ? [] : new T[count];
            MoveAll(archive, items);
            return _create(items);
        }

        private static void MoveAll(Archive archive, Span<T> items)
        {
            foreach (ref var item in items)
            {
                archive.Move(ref item);
            }
        }
    }
}
