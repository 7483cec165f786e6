using System.Text.Json;

namespace AkkaRaft.Core.Tests;

/// <summary>Applications return terms and indexes from their HTTP endpoints, with the default JSON options.</summary>
public class JsonTests
{
    [Fact]
    public void A_term_and_an_index_are_written_without_their_neighbors()
    {
        Assert.Equal("""{"Value":3}""", JsonSerializer.Serialize(new Term(3)));
        Assert.Equal(new LogIndex(7), JsonSerializer.Deserialize<LogIndex>(JsonSerializer.Serialize(new LogIndex(7))));
    }
}
