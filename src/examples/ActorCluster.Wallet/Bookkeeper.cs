using ActorCluster.Client;

namespace ActorCluster.Wallet;

[Topic("notices")]
internal sealed record Notice(string Owner, string Text);

[Topic("reviews")]
internal sealed record Review(uint Amount);

/// <summary>An event may arrive twice, but its commit is applied together with its acknowledgement, and so only once.</summary>
internal sealed class Bookkeeper : ITopicHandler<Sent>, ITopicHandler<Withdrawn>
{
    public async Task HandleAsync(TopicEvent<Sent> sent, CancellationToken stop)
    {
        await sent.Commit.UpdateAsync<Account>(sent.Data.To, _ => [new Credited(sent.Data.Amount)]);
        sent.Commit
            .Publish(sent.Data.To, new Notice(sent.Data.To, $"{sent.Key} has sent you {sent.Data.Amount}"))
            .PublishLater(sent.Key, new Review(sent.Data.Amount), TimeSpan.FromDays(1));
    }

    public async Task HandleAsync(TopicEvent<Withdrawn> withdrawn, CancellationToken stop) =>
        withdrawn.Commit.StartWorkflow(nameof(Payout), withdrawn.Data);
}

internal class Cashier : ITopicHandler<TopUp>
{
    public Task HandleAsync(TopicEvent<TopUp> topUp, CancellationToken stop) =>
        topUp.Commit.UpdateAsync<Account>(topUp.Data.Owner, _ => [new Credited(topUp.Data.Amount)]);
}

internal sealed class Reviewer : ITopicHandler<Review>
{
    public async Task HandleAsync(TopicEvent<Review> review, CancellationToken stop) =>
        review.Commit.Publish(review.Key, new Notice(review.Key, $"your transfer of {review.Data.Amount} was reviewed"));
}
