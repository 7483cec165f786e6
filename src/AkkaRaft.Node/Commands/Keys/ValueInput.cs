using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaRaft.KeyValue;

namespace AkkaRaft.Node.Commands.Keys;

internal sealed class ValueInput
{
    private const string StandardInput = "-";

    private readonly Argument<string?> _value;

    private readonly Option<string?> _file = new("--file") { Description = "Read the value from this file as raw bytes." };

    public ValueInput(string description) => _value = new Argument<string?>("VALUE")
    {
        Description = $"{description} Use {StandardInput} to read raw bytes from standard input.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public ValueInput AddTo(Command command)
    {
        command.Add(_value);
        command.Add(_file);
        return this;
    }

    public int Count(CommandResult result) =>
        (result.GetValue(_value) is null ? 0 : 1) + (result.GetResult(_file) is { Implicit: false } ? 1 : 0);

    public async Task<ValueBytes?> ReadAsync(ParseResult parsed, int maxBytes, CancellationToken cancellation)
    {
        if (parsed.GetValue(_file) is { } path)
        {
            try
            {
                await using var file = File.OpenRead(path);
                return await ReadAsync(file, $"'{path}'", maxBytes, cancellation);
            }
            catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
            {
                throw new NodeException($"The value cannot be read from '{path}': {cause.Message}", ExitCodes.WrongUse);
            }
        }

        if (parsed.GetValue(_value) is not StandardInput)
        {
            return parsed.GetValue(_value);
        }

        await using var input = Console.OpenStandardInput();
        return await ReadAsync(input, "standard input", maxBytes, cancellation);
    }

    private static async Task<ValueBytes> ReadAsync(Stream source, string name, int maxBytes, CancellationToken cancellation)
    {
        using var bytes = new MemoryStream();
        var part = new byte[64 * 1024];
        for (int read; (read = await source.ReadAsync(part, cancellation)) > 0;)
        {
            bytes.Write(part, 0, read);
            if (bytes.Length > maxBytes)
            {
                throw new NodeException(
                    $"The value in {name} has more than {maxBytes} bytes, the request size limit. Nothing was written.",
                    ExitCodes.Failure);
            }
        }

        return bytes.ToArray();
    }
}
