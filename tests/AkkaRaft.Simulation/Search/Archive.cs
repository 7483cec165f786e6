using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace AkkaRaft.Simulation;

/// <summary>
/// Saves all fields of an object graph as bytes, and loads them again. The search copies and compares states in this way, so the core
/// needs no code for either, and a new field cannot be forgotten.
/// </summary>
/// <remarks>An image is valid only in the archive that has written it.</remarks>
/// <param name="shared">Types whose instances are not copied. Equal instances become one.</param>
/// <param name="zeroed">Types whose fields are left out, and are zero after a load.</param>
internal sealed class Archive(IReadOnlyList<Type> shared, IReadOnlyList<Type> zeroed)
{
    private const int Null = 0;
    private const int BackReference = 1;
    private const int FirstShape = 2;

    private readonly OrderedDictionary<Type, Shape> _shapes = [];
    private readonly Dictionary<object, int> _written = new(ReferenceEqualityComparer.Instance);
    private readonly List<object> _read = [];
    private readonly List<byte> _output = [];

    /// <summary>The image that is being loaded; null while one is saved.</summary>
    private byte[]? _input;

    private int _position;

    public byte[] Save(params ReadOnlySpan<object> roots)
    {
        _input = null;
        _output.Clear();
        _written.Clear();
        MoveFields(roots);
        return CollectionsMarshal.AsSpan(_output).ToArray();
    }

    /// <summary>Overwrites the fields of the roots, so that references to the roots stay valid.</summary>
    public void Load(byte[] image, params ReadOnlySpan<object> roots)
    {
        _input = image;
        _position = 0;
        _read.Clear();
        MoveFields(roots);
    }

    /// <summary>Writes a value during a save, and reads it during a load.</summary>
    public void Move<T>(ref T value)
    {
        if (!typeof(T).IsValueType)
        {
            MoveReference(ref Unsafe.As<T, object?>(ref value));
        }
        else if (!typeof(T).IsPrimitive && !typeof(T).IsEnum)
        {
            Fields.OfStruct<T>.Move(this, ref value);
        }
        else if (_input is null)
        {
            var bits = 0UL;
            Unsafe.As<ulong, T>(ref bits) = value;
            WriteVarint(bits);
        }
        else
        {
            var bits = ReadVarint();
            value = Unsafe.As<ulong, T>(ref bits);
        }
    }

    public void MoveReference(ref object? value)
    {
        if (_input is null)
        {
            WriteObject(value);
        }
        else
        {
            value = ReadObject();
        }
    }

    public void WriteNumber(int number) => WriteVarint((ulong)number);

    public int ReadNumber() => (int)ReadVarint();

    public void WriteObject(object? value)
    {
        if (value is null)
        {
            WriteNumber(Null);
            return;
        }

        if (!_shapes.TryGetValue(value.GetType(), out var shape, out var number))
        {
            shape = Shape.Of(value.GetType(), shared, zeroed);
            _shapes.TryAdd(value.GetType(), shape, out number);
        }

        if (shape.HasIdentity && !_written.TryAdd(value, _written.Count))
        {
            WriteNumber(BackReference);
            WriteNumber(_written[value]);
            return;
        }

        WriteNumber(FirstShape + number);
        shape.Write(this, value);
    }

    public object? ReadObject() => ReadNumber() switch
    {
        Null => null,
        BackReference => _read[ReadNumber()],
        var number => _shapes.GetAt(number - FirstShape).Value.Read(this),
    };

    /// <summary>Numbers an object with an identity before its fields are read, because they may refer back to it.</summary>
    public void OnCreated(object value) => _read.Add(value);

    private void MoveFields(ReadOnlySpan<object> roots)
    {
        foreach (var root in roots)
        {
            Fields.OfObject(root.GetType())(this, root);
        }
    }

    private void WriteVarint(ulong bits)
    {
        for (; bits >= 0x80; bits >>= 7)
        {
            _output.Add((byte)(bits | 0x80));
        }

        _output.Add((byte)bits);
    }

    private ulong ReadVarint()
    {
        var bits = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            var next = _input![_position++];
            bits |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
            {
                return bits;
            }
        }
    }
}
