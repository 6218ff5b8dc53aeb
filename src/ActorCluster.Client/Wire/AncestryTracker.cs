using System.Globalization;

namespace ActorCluster.Client.Wire;

/// <summary>
/// Remembers the first cluster that has answered, and names it in each later request. A node of an unrelated cluster refuses those, so a
/// running client cannot go on with a cluster that has started over. A restored cluster has its original's ancestry. Thread-safe.
/// </summary>
internal sealed class AncestryTracker : DelegatingHandler
{
    /// <summary>In a request: the known ancestry, or <see cref="Any"/>. In its response: the node's.</summary>
    public const string Header = "actorcluster-ancestry";

    public const string Any = "*";

    private string? _known;
    private volatile string? _stranger;

    /// <summary>Null unless the last node that has answered belongs to an unrelated cluster.</summary>
    public string? Problem => _stranger is { } stranger ? Describe(_known!, stranger) : null;

    public static string TextOf(ulong ancestry) => ancestry.ToString("x16", CultureInfo.InvariantCulture);

    public static string Describe(string known, string found) =>
        $"this client has worked with cluster {known}, and now reaches the unrelated cluster {found}. "
        + "Bring the first one's data back, or restart this program to use the other";

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.Headers.TryAddWithoutValidation(Header, Volatile.Read(ref _known) ?? Any);
        var response = await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        if (response.Headers.NonValidated.TryGetValues(Header, out var values) && values.ToString() is var found)
        {
            var known = Volatile.Read(ref _known) ?? Interlocked.CompareExchange(ref _known, found, null) ?? found;
            _stranger = known == found ? null : found;
        }

        return response;
    }
}
