using ActorCluster.Client.Topics.Files;

namespace ActorCluster.Client;

/// <content>Exports and imports.</content>
public sealed partial class TopicsClient
{
    /// <inheritdoc />
    public Task<long> ExportAsync(
        string topic, Stream destination, IProgress<long>? progress = null, CancellationToken cancellationToken = default) =>
        new TopicExport(_calls.Bound(), topic, progress).WriteAsync(destination, cancellationToken);

    /// <inheritdoc />
    public Task<long> ExportAsync(
        string topic, string path, IProgress<long>? progress = null, CancellationToken cancellationToken = default) =>
        new TopicExport(_calls.Bound(), topic, progress).SaveAsync(path, cancellationToken);

    /// <inheritdoc />
    public async Task<TopicImportResult> ImportAsync(
        string topic, Stream source, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        using var import = new TopicImport(_calls.Bound(), topic, progress);
        return await import.RunAsync(source, cancellationToken).ConfigureAwait(false);
    }
}
