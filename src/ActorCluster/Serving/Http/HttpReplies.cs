using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Core;
using ActorCluster.Machine.Wire;
using ActorCluster.Routing;
using Microsoft.AspNetCore.Http;

namespace ActorCluster.Http;

/// <summary>Answers over HTTP: JSON; a failure is a <see cref="Problem"/> or a <see cref="PlainError"/>.</summary>
internal static class HttpReplies
{
    private const string JsonType = "application/json; charset=utf-8";

    /// <summary>camelCase, UTF-8 as it is; a number that JSON does not have, which SQL can give, as the text "Infinity".</summary>
    public static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        NumberHandling = JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.AllowNamedFloatingPointLiterals,
    };

    public static Task WriteAsync(HttpContext context, object value, int status = StatusCodes.Status200OK) =>
        WriteAsync(context, value, status, JsonType);

    public static Task FailAsync(HttpContext context, int status, string code, string error) =>
        FailAsync(context, new Problem(error, code, status));

    public static Task FailAsync(HttpContext context, Problem problem)
    {
        if (problem.Status is StatusCodes.Status503ServiceUnavailable or StatusCodes.Status429TooManyRequests)
        {
            context.Response.Headers.RetryAfter = "1";
        }

        var isNamed = context.GetEndpoint()?.Metadata.GetMetadata<HttpRoute>() is { About.IsStrict: true }
            || context.Request.Headers.Accept.ToString().Contains(Problem.MediaType, StringComparison.OrdinalIgnoreCase);
        return isNamed || problem.FirstOffset is not null
            ? WriteAsync(context, problem, problem.Status, Problem.MediaType)
            : WriteAsync(context, new PlainError(problem.Error, problem.Code), problem.Status);
    }

    public static Task FailAsync(HttpContext context, Failure failure)
    {
        var (status, code) = failure.Code switch
        {
            Failure.Types.Code.Invalid => (StatusCodes.Status400BadRequest, "invalid"),
            Failure.Types.Code.NotFound => (StatusCodes.Status404NotFound, "not_found"),
            Failure.Types.Code.Conflict => (StatusCodes.Status409Conflict, "conflict"),
            Failure.Types.Code.Compacted => (StatusCodes.Status410Gone, "compacted"),
            Failure.Types.Code.FutureRevision => (StatusCodes.Status416RangeNotSatisfiable, "future_revision"),
            Failure.Types.Code.Unavailable => (StatusCodes.Status503ServiceUnavailable, "unavailable"),
            Failure.Types.Code.OutcomeUnknown => (StatusCodes.Status504GatewayTimeout, "outcome_unknown"),
            Failure.Types.Code.NoSpace => (StatusCodes.Status507InsufficientStorage, "no_space"),
            Failure.Types.Code.TooLarge => (StatusCodes.Status413PayloadTooLarge, "too_large"),
            Failure.Types.Code.TooManyRequests => (StatusCodes.Status429TooManyRequests, "too_many_requests"),
            Failure.Types.Code.AnswerTooLarge => (StatusCodes.Status500InternalServerError, "internal"),
            _ => (StatusCodes.Status500InternalServerError, "unspecified"),
        };
        return FailAsync(context, status, code, failure.Message);
    }

    public static Task FailAsync(HttpContext context, Rejection rejection) =>
        FailAsync(context, Failures.Of(rejection));

    /// <summary>With its length an answer leaves in one piece. Without it HTTP/1.1 needs a last chunk, which is sent on its own.</summary>
    private static Task WriteAsync(HttpContext context, object value, int status, string contentType)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(value, value.GetType(), Json);
        (context.Response.StatusCode, context.Response.ContentType, context.Response.ContentLength) = (status, contentType, body.Length);
        return context.Response.Body.WriteAsync(body, context.RequestAborted).AsTask();
    }
}

/// <summary>A request that breaks a rule of its form.</summary>
/// <param name="message">Which rule, and how to keep it.</param>
/// <param name="status">The answer's status.</param>
internal sealed class BadRequestException(string message, int status = StatusCodes.Status400BadRequest) : Exception(message)
{
    public int Status => status;
}
