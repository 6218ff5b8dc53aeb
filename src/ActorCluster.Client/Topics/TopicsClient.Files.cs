using ActorCluster.Client.Topics.Files;
using ActorCluster.Client.Values;
using ActorCluster.Client.Wire;

namespace ActorCluster.Client;

/// <content>Exports and imports.</content>
internal sealed partial class TopicsClient
{
    /// <inheritdoc />
    public Task<long> ExportAsync(
        string topic, Stream destination, IProgress<long>? progress = null, CancellationToken cancellationToken = default) =>
        ExportAsync(topic, progress, export => export.WriteAsync(destination, cancellationToken), cancellationToken);

    /// <inheritdoc />
    public Task<long> ExportAsync(
        string topic, string path, IProgress<long>? progress = null, CancellationToken cancellationToken = default) =>
        ExportAsync(topic, progress, export => export.SaveAsync(path, cancellationToken), cancellationToken);

    /// <inheritdoc />
    public async Task<TopicImportResult> ImportAsync(
        string topic, Stream source, IProgress<long>? progress = null, CancellationToken cancellationToken = default)
    {
        using var import = new TopicImport(_calls.Bound(), topic, progress);
        return await import.RunAsync(source, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>It counts the delayed events first, because one that is due during the export comes after the export's end.</summary>
    private async Task<long> ExportAsync(
        string topic, IProgress<long>? progress, Func<TopicExport, Task<long>> run, CancellationToken cancellation)
    {
        var delayed = (await _calls.FindAsync(PathOf(topic), cancellation).ConfigureAwait(false))?.Optional("delayed")?.GetInt64();
        var count = await run(new(_calls.Bound(), topic, progress)).ConfigureAwait(false);
        if (delayed > 0)
        {
            Warn?.Invoke(PathOf(topic), $"the export leaves out the delayed events that are not due yet: {delayed}");
        }

        return count;
    }
}
