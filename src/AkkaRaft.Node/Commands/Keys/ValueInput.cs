using System.CommandLine;
using System.CommandLine.Parsing;
using AkkaRaft.KeyValue;
using AkkaRaft.Node.Commands.Common;
using AkkaRaft.Node.Errors;

namespace AkkaRaft.Node.Commands.Keys;

/// <summary>The value of a write, which comes from an argument, a file or standard input.</summary>
internal sealed class ValueInput(string description)
{
    private readonly Argument<string?> _value = Parameters.OptionalText("VALUE", $"{description} Use - to read standard input.");
    private readonly Option<string?> _file = new("--file") { Description = "Read the value from this file as raw bytes." };

    public Symbol[] Symbols => [_value, _file];

    public int Count(CommandResult result) => (result.GetValue(_value) is null ? 0 : 1) + (result.IsGiven(_file) ? 1 : 0);

    public async Task<ValueBytes?> ReadAsync(ClientCall call)
    {
        var path = call.Get(_file);
        if (path is null && call.Get(_value) != "-")
        {
            return call.Get(_value);
        }

        var name = path is null ? "standard input" : $"'{path}'";
        var limit = call.Connect().MaxRequestBytes;
        try
        {
            await using var source = path is null ? Console.OpenStandardInput() : File.OpenRead(path);

            // One byte more than the limit shows that the value is too large, without reading all of it.
            var bytes = new byte[limit + 1];
            var length = await source.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false);
            if (length > limit)
            {
                throw new NodeException(
                    $"The value in {name} has more than {limit} bytes, the request size limit. Nothing was written.", ExitCodes.Failure);
            }

            return bytes[..length];
        }
        catch (Exception cause) when (cause is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            throw new NodeException($"The value cannot be read from {name}: {cause.Message}", ExitCodes.WrongUse);
        }
    }
}
