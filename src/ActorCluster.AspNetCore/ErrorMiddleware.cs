using ActorCluster.Client;
using ActorCluster.Client.Commits.Decisions;
using ActorCluster.Client.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

// The namespace of AddActorCluster and AddActorClusterClient.
namespace ActorCluster.Hosting;

/// <summary>Turns the cluster's errors into responses.</summary>
public static class ErrorMiddleware
{
    /// <summary>
    /// Responds with problem details if the rest of a request fails with an error of the cluster or of the workflow client: 404 for
    /// something missing, 409 for a conflict, and 503 for an outage, an overload or a full cluster. The member <c>code</c> is one of
    /// <see cref="ErrorCodes"/>. The error's own message can name nodes and data, so only the log gets it. All other exceptions pass,
    /// because they are the service's own faults, such as a missing permission. A declared refusal gets the status of its
    /// <c>AddRefusal</c>, the code <c>refused</c>, and its own message.
    /// </summary>
    /// <param name="app">The pipeline, after any <c>UseExceptionHandler</c>.</param>
    public static IApplicationBuilder UseActorClusterErrors(this IApplicationBuilder app)
    {
        ArgumentNullException.ThrowIfNull(app);
        var foreign = app.ApplicationServices.GetService<IForeignFailures>();
        var log = app.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger("ActorCluster.Requests");
        var declared = app.ApplicationServices.GetServices<DeclaredRefusal>();
        var refusals = new Refusals { Declared = [.. declared] };
        return app.Use(async (context, next) =>
        {
            try
            {
                await next(context);
            }
            catch (Exception failure) when (!context.Response.HasStarted && ProblemFor(failure) is { } problem)
            {
                var level = problem.IsOutage ? LogLevel.Warning : LogLevel.Information;
                log.Log(
                    level, "{Method} {Path} gets status {Status}: {Cause}",
                    context.Request.Method, context.Request.Path, problem.Status, failure.Message);
                await RespondAsync(context, problem);
            }
        });

        Problem? ProblemFor(Exception failure) => refusals.Find(failure) is { } refusal
            ? new(ErrorCodes.Refused, refusal.Status ?? DeclaredRefusal.UsualStatus, failure.Message)
            : ProblemOf(CodeOf(failure));

        string? CodeOf(Exception failure) => failure is ActorClusterException own ? own.Code : foreign?.CodeOf(failure);
    }

    /// <summary>An earlier call of the same request may have succeeded, so no text says that nothing was done.</summary>
    private static Problem? ProblemOf(string? code) => code switch
    {
        ErrorCodes.NotFound => new(code, StatusCodes.Status404NotFound, "The request names something that does not exist."),
        ErrorCodes.Conflict => new(code, StatusCodes.Status409Conflict, "The request conflicts with the current state."),
        ErrorCodes.OutcomeUnknown => new(code, StatusCodes.Status503ServiceUnavailable, "The request may have taken effect."),
        ErrorCodes.Unavailable or ErrorCodes.TooManyRequests or ErrorCodes.NoSpace =>
            new(code, StatusCodes.Status503ServiceUnavailable, "The service cannot finish the request now."),
        _ => null,
    };

    private static Task RespondAsync(HttpContext context, Problem problem)
    {
        context.Response.Clear();

        // Some clients retry whenever they get this header, and only the application knows whether that is safe after a lost write.
        if (problem is { IsOutage: true, Code: not ErrorCodes.OutcomeUnknown })
        {
            context.Response.Headers.RetryAfter = "1";
        }

        return Results.Problem(problem.Detail, statusCode: problem.Status, extensions: [new("code", problem.Code)]).ExecuteAsync(context);
    }

    private sealed record Problem(string Code, int Status, string Detail)
    {
        public bool IsOutage => Status == StatusCodes.Status503ServiceUnavailable;
    }
}
