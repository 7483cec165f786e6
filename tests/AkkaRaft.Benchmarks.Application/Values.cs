using System.Security.Cryptography;

namespace AkkaRaft.Benchmarks.Application;

/// <summary>The keys and values of the features. They are like those of the Go client.</summary>
internal sealed class Values(Func<string, string, Task> write)
{
    public const int KeysPerRange = 100;

    private const int KeysPerSize = 256;
    private const int FillCallers = 8;

    private readonly HashSet<int> _filled = [];

    public static string KeyOf(int bytes, int number) => $"{bytes}/{number:d3}";

    public static string AnyKey(int bytes) => KeyOf(bytes, Random.Shared.Next(KeysPerSize));

    /// <summary>Returns a key that no other caller uses.</summary>
    public static string NewKey() => $"own/{RandomNumberGenerator.GetHexString(16)}";

    public static string Text(int bytes) =>
        RandomNumberGenerator.GetString("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_", bytes);

    public static void Expect<T>(string what, T actual, T expected)
    {
        if (!EqualityComparer<T>.Default.Equals(actual, expected))
        {
            throw new InvalidDataException($"{what} is {actual} instead of {expected}.");
        }
    }

    /// <summary>The feature that sets random keys.</summary>
    public Task<Func<Task>> WriteAsync(int bytes, CancellationToken ended)
    {
        var text = Text(bytes);
        return Task.FromResult(() => write(AnyKey(bytes), text));
    }

    /// <summary>Returns the feature that reads random keys. <c>read</c> returns the size of a key's value.</summary>
    public Feature Read(Func<string, Task<int?>> read) =>
        AfterFill(async bytes => Expect("The value's size", await read(AnyKey(bytes)), bytes));

    /// <summary>Returns the feature that reads a range. <c>read</c> gets its start and its end, and returns the number of keys.</summary>
    public Feature Range(Func<string, string, Task<int>> read) =>
        AfterFill(async bytes => Expect("The number of keys", await read(KeyOf(bytes, 0), KeyOf(bytes, KeysPerRange)), KeysPerRange));

    private Feature AfterFill(Func<int, Task> operation) => async (bytes, _) =>
    {
        if (_filled.Add(bytes))
        {
            var options = new ParallelOptions { MaxDegreeOfParallelism = FillCallers };
            await Parallel.ForAsync(0, KeysPerSize, options, async (number, _) => await write(KeyOf(bytes, number), Text(bytes)));
        }

        return () => operation(bytes);
    };
}
