namespace ActorCluster.Settings;

/// <summary>Where this node finds a secret for the calls of sagas or web hooks.</summary>
/// <param name="File">The file that holds it; or null.</param>
/// <param name="Variable">The environment variable that holds it; or null.</param>
/// <param name="Urls">It may be used for these URLs and for those below them.</param>
internal sealed record SecretSource(string? File, string? Variable, IReadOnlyList<Uri> Urls)
{
    public bool Allows(Uri url) =>
        !Uri.UnescapeDataString(url.AbsolutePath).Split('/', '\\', ';').Contains("..")
        && Urls.Any(allowed => (allowed.Scheme, allowed.IdnHost, allowed.Port) == (url.Scheme, url.IdnHost, url.Port)
            && $"{url.AbsolutePath}/".StartsWith($"{allowed.AbsolutePath.TrimEnd('/')}/", StringComparison.Ordinal));

    /// <summary>The secret as it is now, without the white space around it; null if the variable is not set.</summary>
    public string? Read() =>
        (File is null ? Environment.GetEnvironmentVariable(Variable!) : TextBytes.Decode(System.IO.File.ReadAllBytes(File)))?.Trim();
}
