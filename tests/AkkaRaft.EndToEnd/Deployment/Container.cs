namespace AkkaRaft.EndToEnd.Deployment;

/// <summary>What a manifest or a compose file says about one container.</summary>
/// <param name="Host">The DNS name under which the others reach it.</param>
/// <param name="Image">The image's name and tag.</param>
/// <param name="Arguments">The arguments of the image's entry point.</param>
/// <param name="Environment">Its variables.</param>
/// <param name="Ports">The ports that it declares.</param>
/// <param name="Folders">Where its volumes are mounted.</param>
/// <param name="Files">The text of its mounted files, by path.</param>
internal sealed record Container(
    string Host,
    string Image,
    IReadOnlyList<string> Arguments,
    IReadOnlyDictionary<string, string> Environment,
    IReadOnlyList<int> Ports,
    IReadOnlyList<string> Folders,
    IReadOnlyDictionary<string, string> Files);
