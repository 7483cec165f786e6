using Akka.Actor;
using AkkaRaft.Core;
using AkkaRaft.Etcd.Proto;
using AkkaRaft.KeyValue.Client;
using AkkaRaft.Server;
using Grpc.Core;

namespace AkkaRaft.Etcd.Services;

/// <summary>etcd's service <c>Cluster</c>. A member's peer URL has the host and port of its Akka.Remote address.</summary>
internal static class ClusterService
{
    public static async ValueTask<MemberListResponse> ListAsync(EtcdCall call, MemberListRequest request)
    {
        call.Store.KeepAlive(call.Token);
        var members = await MembersAsync(call.Member, request.Linearizable);
        return new MemberListResponse { Header = call.Header(), Members = { members } };
    }

    public static async ValueTask<MemberAddResponse> AddAsync(EtcdCall call, MemberAddRequest request)
    {
        var status = await StatusForRootAsync(call);
        var address = AddressOf(request.PeerURLs, call.Member, status, own: default);
        var name = await NameAtAsync(call.Member, address);
        await call.Member.RaftClient.AddMemberAsync(name, address, request.IsLearner);
        var members = await MembersAsync(call.Member);
        var added = members.Find(each => each.Name == name.Value);
        return new MemberAddResponse { Header = call.Header(), Member = added, Members = { members } };
    }

    public static async ValueTask<MemberRemoveResponse> RemoveAsync(EtcdCall call, MemberRemoveRequest request)
    {
        var status = await StatusForRootAsync(call);

        // List the members first, because a member that has removed itself can no longer read.
        var members = await MembersAsync(call.Member);
        await call.Member.RaftClient.RemoveMemberAsync(Find(request.ID, status));
        return new MemberRemoveResponse { Header = call.Header(), Members = { members.Where(each => each.ID != request.ID) } };
    }

    public static async ValueTask<MemberUpdateResponse> UpdateAsync(EtcdCall call, MemberUpdateRequest request)
    {
        var status = await StatusForRootAsync(call);
        var name = Find(request.ID, status);
        await call.Member.RaftClient.UpdateMemberAsync(name, AddressOf(request.PeerURLs, call.Member, status, name));
        var members = await MembersAsync(call.Member);
        return new MemberUpdateResponse { Header = call.Header(), Members = { members } };
    }

    public static async ValueTask<MemberPromoteResponse> PromoteAsync(EtcdCall call, MemberPromoteRequest request)
    {
        var status = await StatusForRootAsync(call);
        var name = Find(request.ID, status);
        if (!status.Learners.Contains(name))
        {
            throw EtcdErrors.Of(StatusCode.FailedPrecondition, "can only promote a learner member");
        }

        await call.Member.RaftClient.PromoteMemberAsync(name);
        var members = await MembersAsync(call.Member);
        return new MemberPromoteResponse { Header = call.Header(), Members = { members } };
    }

    private static async Task<RaftStatus> StatusForRootAsync(EtcdCall call)
    {
        await call.RequireRootAsync();
        return await call.Member.StatusAsync();
    }

    private static ServerId Find(ulong id, RaftStatus status) =>
        LocalMember.NameOf(id, status) ?? throw EtcdErrors.Of(StatusCode.NotFound, "member not found");

    private static async Task<List<Member>> MembersAsync(LocalMember member, bool isLinearizable = true)
    {
        if (isLinearizable)
        {
            await member.Store.CatchUpAsync();
        }

        var status = await member.RecentStatusAsync();
        var members = status.Members.Select(each => new Member
        {
            ID = LocalMember.IdOf(each.Id),
            Name = each.Id.Value,
            IsLearner = status.Learners.Contains(each.Id),
            PeerURLs = { PeerUrlsOf(each) },
            ClientURLs = { member.Local.ClientUrlsOf(each.Id) ?? [] },
        });
        return [.. members.OrderBy(each => each.ID)];
    }

    private static string[] PeerUrlsOf(RaftMember member) =>
        Uri.TryCreate(member.Address, UriKind.Absolute, out var peer) ? [$"http://{peer.Authority}"] : [];

    /// <summary>Accepts exactly one HTTP URL, which must spell out its port.</summary>
    private static Uri PeerUrlOf(IList<string> urls)
    {
        if (urls is [var url]
            && Uri.TryCreate(url, UriKind.Absolute, out var peer)
            && peer.Scheme is "http" or "https"
            && url.EndsWith($":{peer.Port}", StringComparison.Ordinal))
        {
            return peer;
        }

        throw EtcdErrors.Of(StatusCode.InvalidArgument, "given member URLs are invalid");
    }

    /// <summary>Makes a member's address from its peer URL. The protocol, system name and actor path are those of this member.</summary>
    private static string AddressOf(IList<string> urls, LocalMember member, RaftStatus status, ServerId own)
    {
        var peer = PeerUrlOf(urls);
        var local = ActorPath.Parse(member.Store.Contact);
        var address = RaftMember.AddressIn(local.Address.WithHost(peer.Host).WithPort(peer.Port), local.ToStringWithoutAddress());
        var candidate = new RaftMember(own, address);
        var known = status.Members.Where(each => each.Address.Length > 0).ToList();
        if (known.Exists(each => each.Id != own && each.ContactPath == candidate.ContactPath))
        {
            throw EtcdErrors.Of(StatusCode.FailedPrecondition, "Peer URLs already exists");
        }

        if (MemberChecks.WhyNoAddress(candidate, known, local.Address.Protocol) is { } why)
        {
            throw EtcdErrors.Of(StatusCode.FailedPrecondition, why);
        }

        return address;
    }

    /// <summary>Asks the new member for its name, which etcd's request does not include. The member must already be running.</summary>
    private static async Task<ServerId> NameAtAsync(LocalMember member, string address)
    {
        try
        {
            var system = member.RaftClient.System;
            var settings = RaftClientSettings.From(system.Settings.Config) with { Timeout = LocalClient.Timeout / 2 };
            using var probe = RaftClient.Create(system, settings, [address]);
            return (await probe.StatusAsync(address)).Server;
        }
        catch (ContactUnreachableException)
        {
            throw EtcdErrors.Of(StatusCode.FailedPrecondition, $"no server answers at {address}; start it with akka-raft.join = on first");
        }
    }
}
