using System.Net;
using System.Net.Http.Headers;
using System.Text.Json.Nodes;

namespace ActorCluster.Sagas.HttpCalls;

/// <summary>An HTTP call of a JSON definition.</summary>
/// <param name="Method">POST where it is not given.</param>
/// <param name="Url">With placeholders.</param>
/// <param name="Body">JSON with placeholders; null for none.</param>
/// <param name="Headers">With placeholders in the values.</param>
/// <param name="Breaker">The circuit breaker that guards it; null for none.</param>
internal sealed record HttpStepRequest(
    HttpMethod Method, string Url, JsonNode? Body, IReadOnlyDictionary<string, string> Headers, string? Breaker);

/// <summary>An answer that asks for another attempt.</summary>
/// <param name="after">When: its Retry-After header.</param>
internal sealed class HttpRetryException(string message, HttpStatusCode status, RetryConditionHeaderValue after)
    : HttpRequestException(message, null, status)
{
    /// <summary>No attempt before then.</summary>
    public DateTimeOffset RetryAt(DateTimeOffset now) => after.Date ?? now + after.Delta!.Value;
}

/// <summary>
/// Makes the HTTP calls of sagas. 2xx: done, and the body is the output. 307 and 308 are followed. 5xx, 408, 425, 429, no connection, no
/// answer in time: to be tried again. Anything else: an action has failed for good, a compensation is tried again. A breaker counts 5xx, no
/// connection and no answer in time.
/// </summary>
internal sealed class HttpSteps(HttpClient client, ICallGuard guard)
{
    private const int MaxErrorText = 300;
    private const int MaxRedirects = 10;

    /// <summary>An error's status must count also if its body stalls.</summary>
    private static readonly TimeSpan ErrorTextWithin = TimeSpan.FromSeconds(1);

    public SagaSecrets Secrets { get; init; } = SagaSecrets.None;

    public SagaStepAction ActionOf(HttpStepRequest request) =>
        (context, cancellationToken) => CallAsync(request, context, isCompensation: false, cancellationToken);

    public SagaStepAction CompensationOf(HttpStepRequest request) =>
        (context, cancellationToken) => CallAsync(request, context, isCompensation: true, cancellationToken);

    private async Task<string> CallAsync(
        HttpStepRequest request, SagaStepContext context, bool isCompensation, CancellationToken cancellationToken)
    {
        var call = Fill(request, context);
        using var answer = request.Breaker is null
            ? await SendAsync(call, context, cancellationToken)
            : await guard.CallUnlimitedAsync(request.Breaker, token => SendAsync(call, context, token), cancellationToken);
        if (answer.IsSuccessStatusCode)
        {
            context.Report?.Done();
            return await HttpAnswer.OutputAsync(answer.Content, context.Report, call.Secrets, cancellationToken);
        }

        var told = await TellAsync(call, answer, cancellationToken);
        var isForLater = (int)answer.StatusCode switch
        {
            408 or 425 or 429 => true,

            // Services say this while they are still at work on the first call with the same key.
            409 => context.IsRepeated || isCompensation,
            _ => isCompensation,
        };
        throw isForLater
            ? Later(told, answer)
            : new SagaStepFailedException(told)
            {
                // Many send the caller to a page about what they have done.
                MayHaveHappened = answer.StatusCode < HttpStatusCode.BadRequest,
            };
    }

    private FilledCall Fill(HttpStepRequest request, SagaStepContext context)
    {
        var url = SagaTemplate.FillUrl(request.Url, context);
        if (!SagaTemplate.IsHttpUrl(url, out var target))
        {
            throw SagaStepFailedException.Uncallable($"'{SagaText.WithoutLogin(url)}' is not an http or https URL");
        }

        List<(string Name, string Value)> headers = [];
        List<UsedSecret> secrets = [];
        foreach (var name in request.Headers.Keys)
        {
            var value = Secrets.Fill(request, name, target, context, secrets);
            if (HttpStepHeader.ValueProblem(SagaSecrets.Hide(value, secrets)) is { } problem)
            {
                throw SagaStepFailedException.Uncallable($"{name}: {problem}");
            }

            headers.Add((name, value));
        }

        var body = CallBody.Fill(request.Body, headers.Find(header => HttpStepHeader.IsContentType(header.Name)).Value, context);
        return new FilledCall(request.Method, target, body, headers, context.IdempotencyKey, context.Trace)
        {
            Secrets = secrets,
        }.WithUserInHeader();
    }

    private async Task<HttpResponseMessage> SendAsync(FilledCall call, SagaStepContext context, CancellationToken cancellationToken)
    {
        try
        {
            for (var redirects = 0; ; redirects++)
            {
                using var message = call.ToMessage();
                context.Report?.Span.Describe(call.Method, call.Url);
                var answer = await client.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
                context.Report?.Span?.SetTag("http.response.status_code", (int)answer.StatusCode);
                if (redirects < MaxRedirects && call.RedirectedBy(answer) is { } next)
                {
                    answer.Dispose();
                    call = next;
                    continue;
                }

                if ((int)answer.StatusCode < 500)
                {
                    return answer;
                }

                using (answer)
                {
                    throw Later(await TellAsync(call, answer, cancellationToken), answer);
                }
            }
        }
        catch (OperationCanceledException cause) when (context.Report?.TimeLimit.IsCancellationRequested == true)
        {
            // For the breaker this is a failure, and not a caller who gave up.
            throw new TimeoutException(call.Hide($"{call.Method} {call.Url} was not answered in time"), cause);
        }
        catch (HttpRequestException cause) when (cause.StatusCode is null)
        {
            throw new HttpRequestException(
                cause.HttpRequestError, call.Hide($"{call.Method} {call.Url.OriginalString} failed: {ReasonOf(cause)}"), cause);
        }
    }

    /// <summary>.NET names the address of a refused connection; of anything else the inner exception says more.</summary>
    private static string ReasonOf(HttpRequestException cause) =>
        cause.HttpRequestError is HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError
            ? cause.Message
            : (cause.InnerException ?? cause).Message;

    private static async Task<string> TellAsync(FilledCall call, HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        using var soon = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        soon.CancelAfter(ErrorTextWithin);
        var text = answer.StatusCode is HttpStatusCode.TemporaryRedirect or HttpStatusCode.PermanentRedirect
            ? $"its Location is missing, is no http URL or leaves HTTPS, or there were {MaxRedirects} redirects before"
            : await HttpAnswer.BeginningAsync(answer.Content, MaxErrorText, call.Secrets, soon.Token);
        return $"{call.Method} {call.Hide(call.Url.OriginalString)} answered {(int)answer.StatusCode} {answer.StatusCode}: {text}";
    }

    private static HttpRequestException Later(string told, HttpResponseMessage answer) =>
        answer.Headers.RetryAfter is { } after
            ? new HttpRetryException(told, answer.StatusCode, after)
            : new HttpRequestException(told, null, answer.StatusCode);
}
