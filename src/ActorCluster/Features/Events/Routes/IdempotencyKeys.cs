using ActorCluster.Core.Events;
using ActorCluster.Http;
using ActorCluster.Settings;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Events.Routes;

/// <summary>Makes a repeated HTTP request publish its events once.</summary>
internal static class IdempotencyKeys
{
    /// <summary>With the header <c>Idempotency-Key: ID</c>, events without an ID are named by their place: ID, ID#2, ID#3.</summary>
    public static IReadOnlyList<Publish> WithIds(HttpRequest request, IReadOnlyList<Publish> batches, RequestSettings limits)
    {
        if (request.Headers["Idempotency-Key"].ToString() is not { Length: > 0 } id)
        {
            return batches;
        }

        var count = batches.Sum(batch => batch.Events.Count(each => each.MessageId.Length == 0));
        var most = limits.MaxBytes;
        if ((long)count * id.Length > most)
        {
            throw new BadRequestException(
                $"the Idempotency-Key goes into each of {count} events; actorcluster.requests.max-bytes allows commands of {most} bytes",
                StatusCodes.Status413PayloadTooLarge);
        }

        var place = 0;
        return [.. batches.Select(batch => batch with { Events = [.. batch.Events.Select(each => Named(each, id, ++place))] })];

        static NewEvent Named(NewEvent each, string id, int place) =>
            each.MessageId.Length > 0 ? each : each with { MessageId = place == 1 ? id : $"{id}#{place}" };
    }
}
