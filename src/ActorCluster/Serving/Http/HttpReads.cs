using System.Buffers;
using System.Text.Json;
using ActorCluster.Core;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>Reads over HTTP: the level from the request's headers, the proof in the response's headers and in the field <c>proof</c> of its JSON.</summary>
internal static class HttpReads
{
    /// <summary>Asks for what the request's headers ask for; linearizable where they do not say. What is not there is for the caller to say.</summary>
    /// <exception cref="BadRequestException">The headers or the query are wrong.</exception>
    public static async Task<ReadAnswer> ReadAsync(this IReplica replica, HttpContext context, Query query)
    {
        var answer = await replica.ReadAsync(query, LevelOf(context), context.RequestAborted);
        if (answer.Rejection is { Reason: not RejectionReason.NotFound } rejection)
        {
            throw new BadRequestException(rejection.Message);
        }

        ReadHeaders.Prove(context.Response.Headers, answer);
        return answer;
    }

    /// <summary>What the request's headers ask for; <paramref name="otherwise"/> where they do not say.</summary>
    /// <exception cref="BadRequestException">The headers are wrong.</exception>
    public static ReadDemand LevelOf(HttpContext context, Consistency otherwise = Consistency.Linearizable) =>
        LevelOf(context.Request.Headers, otherwise);

    /// <inheritdoc cref="LevelOf(HttpContext, Consistency)"/>
    public static ReadDemand LevelOf(IHeaderDictionary headers, Consistency otherwise = Consistency.Linearizable)
    {
        try
        {
            return ReadHeaders.Read(headers, otherwise);
        }
        catch (FormatException e)
        {
            throw new BadRequestException(e.Message);
        }
    }

    /// <summary>Answers with a value, an object in JSON, and the proof of the read that it comes from.</summary>
    public static async Task WriteAsync(HttpContext context, ReadAnswer answer, object value)
    {
        // The two are joined as bytes: JSON that is only handed on can have texts that no JsonNode can hold.
        var json = JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), HttpReplies.Json);
        var proof = JsonSerializer.SerializeToUtf8Bytes(ProofOf(answer), HttpReplies.Json);
        context.Response.ContentType = "application/json; charset=utf-8";
        var body = context.Response.BodyWriter;
        body.Write(json.AsSpan(..^1));
        body.Write(json.Length > 2 ? ",\"proof\":"u8 : "\"proof\":"u8);
        body.Write(proof);
        body.Write("}"u8);
        await body.FlushAsync(context.RequestAborted);
    }

    private static ReadProof ProofOf(ReadAnswer answer) => new(
        ReadHeaders.Word(answer.Level), answer.Term.Value, answer.Leader?.Name, answer.Revision, answer.Applied.Value,
        answer.Age is { } age ? (long)Math.Ceiling(age.TotalMilliseconds) : null);
}

internal sealed record ReadProof(string Level, long Term, string? Leader, long Revision, long Applied, long? AgeMs);
