using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaRaft.Benchmarks.Reports;

/// <summary>Where the figures go: a file for each command, with the time of its start in its name.</summary>
internal sealed class ReportFolder(string path)
{
    private static readonly JsonSerializerOptions Options = new(JsonSerializerDefaults.Web)
    {
        WriteIndented = true,
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };

    private readonly string _stamp = DateTime.UtcNow.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);

    /// <summary>The full path of a file of this run.</summary>
    public string FileOf(string command, string extension) =>
        Path.Combine(Directory.CreateDirectory(path).FullName, $"{command}-{_stamp}.{extension}");

    /// <summary>Writes a report. The file is rewritten during a run, so that an interrupted run keeps its partial results.</summary>
    public string Write<T>(string command, T report)
    {
        var file = FileOf(command, "json");
        File.WriteAllText(file, JsonSerializer.Serialize(report, Options));
        return file;
    }
}
