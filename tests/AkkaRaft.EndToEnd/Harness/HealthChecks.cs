using System.Net;
using AkkaRaft.Testing;

namespace AkkaRaft.EndToEnd.Harness;

/// <summary>Asks a node's HTTP endpoints.</summary>
internal static class HealthChecks
{
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(20) };

    /// <summary>Returns the status and the text of the answer, or null if the node does not listen yet.</summary>
    public static async Task<(HttpStatusCode Status, string Text)?> GetAsync(int port, string path)
    {
        try
        {
            using var answer = await Http.GetAsync($"http://127.0.0.1:{port}{path}");
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public static Task AwaitAsync(int port, string path, HttpStatusCode status, string words) => Eventually.IsTrueAsync(
        $"{path} to answer {(int)status} with '{words.Trim()}'",
        async () => await GetAsync(port, path) is var (found, text) && found == status && text.Contains(words, StringComparison.Ordinal));
}
